#!/usr/bin/env bash
# Guess:   a money library gives a refunded ticket, as a negative amount, the same tax as its sale with a minus.
# Really:  currency.js rounds half a cent upwards, not away from zero. 7 % of 24.50 are 1.72, and 7 % of -24.50 are
#          -1.71. Its distribute treats both signs alike.
# Matters: the credit note does not cancel the receipt. After a cancelled show, the books owe a cent of tax for each
#          such ticket. Negate the amounts of the sale instead of computing them again.
# Seen:    currency.js 2.0.4, Node 20, December 2026.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
echo '{}' > package.json
npm install --silent --prefer-offline --no-audit --no-fund --ignore-scripts currency.js@2.0.4

cat > tax.js <<'JS'
const currency = require('currency.js');

for (const [net, rate] of [['24.50', 0.07], ['12.50', 0.19], ['30.00', 0.19]]) {
  const sale = currency(net).multiply(rate);
  const refund = currency('-' + net).multiply(rate);
  console.log(`${net} at ${rate}: sale ${sale}, refund ${refund}, left ${sale.add(refund)}`);
}
console.log('thirds:', currency(10).distribute(3).join(' '), 'and', currency(-10).distribute(3).join(' '));
JS
node tax.js | tee seen

cat > expected <<'TEXT'
24.50 at 0.07: sale 1.72, refund -1.71, left 0.01
12.50 at 0.19: sale 2.38, refund -2.37, left 0.01
30.00 at 0.19: sale 5.70, refund -5.70, left 0.00
thirds: 3.34 3.33 3.33 and -3.34 -3.33 -3.33
TEXT
diff expected seen || { echo "The behaviour changed: expected lines have <, today's have >." >&2; exit 1; }
