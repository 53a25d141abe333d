"""Prints the size and the cells of each worksheet, as openpyxl's read-only mode sees them."""
import sys

import openpyxl

for sheet in openpyxl.load_workbook(sys.argv[1], read_only=True, data_only=True):
    print(sheet.title, sheet.calculate_dimension())
    for row in sheet.values:
        print(*map(repr, row))
