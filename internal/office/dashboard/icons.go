package dashboard

// icon is the data of an SVG path in a square of 24 units. The template "icon" draws it as a line.
type icon string

const (
	iconBank     icon = "M3 9l9-5 9 5zM6 12v5m4-5v5m4-5v5m4-5v5M4 20h16"
	iconBook     icon = "M5 18V6a2 2 0 0 1 2-2h12v12H7a2 2 0 0 0 0 4h12v-4M9 8h6"
	iconCalendar icon = "M4 6h16v14H4zM4 10h16M8 3v4m8-4v4"
	iconChart    icon = "M4 4v16h16M9 16v-4m4 4V7m4 9v-6"
	iconClock    icon = "M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0M12 7v5l3 2"
	iconDocument icon = "M6 3h8l5 5v13H6zM14 3v5h5M10 13h5m-5 4h5"
	iconEnvelope icon = "M3 6h18v13H3zM3 7l9 7 9-7"
	iconGear     icon = "M12 3l8 4.5v9L12 21l-8-4.5v-9zM15 12a3 3 0 1 1-6 0 3 3 0 0 1 6 0"
	iconGift     icon = "M4 8h16v4H4zM6 12v8h12v-8M12 8v12M12 8C10 2 5 5 9 8m3 0c2-6 7-3 3 0"
	iconGrid     icon = "M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z"
	iconHome     icon = "M4 10l8-6 8 6v10h-5v-6H9v6H4z"
	iconInbox    icon = "M3 13l3-8h12l3 8v6H3zM3 13h5l1 3h6l1-3h5"
	iconPencil   icon = "M4 20l1-5L16 4l4 4L9 19zM13 7l4 4"
	iconReceipt  icon = "M6 3h12v18l-3-2-3 2-3-2-3 2zM10 8h4m-4 4h4"
	iconRepeat   icon = "M4 11V7h15l-3-3m4 9v4H5l3 3"
	iconScan     icon = "M4 8V4h4m8 0h4v4m0 8v4h-4m-8 0H4v-4M8 12l3 3 5-6"
	iconSliders  icon = "M4 7h16M4 17h16M9 4v6m6 4v6"
	iconTag      icon = "M4 4h7l9 9-7 7-9-9zM8.5 8.5h.01"
	iconTicket   icon = "M3 6h18v4a2 2 0 0 0 0 4v4H3v-4a2 2 0 0 0 0-4zM14 6v2m0 3v2m0 3v2"
)
