#!/usr/bin/env bash
# Guess:   the start of a show, given to a Wallet pass as a text with its own offset, reaches pass.json as it was given.
# Really:  @walletpass/pass-js reads the text of a date field as an instant, and writes it again in the time zone of the
#          machine that runs it. passkit-generator keeps the text.
# Matters: tickets set ignoresTimeZone so that a phone shows the hour as written, wherever its owner is. The pass for a
#          concert at 19:30 in Berlin is then right from a laptop in Berlin, and says 17:30 from a server in UTC. Put
#          the venue's time into the field as finished text, without a dateStyle.
# Seen:    @walletpass/pass-js 6.9.8, passkit-generator 3.6.1, Node 20, December 2026. Only pass.json was looked at.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
echo '{}' > package.json
npm install --silent --prefer-offline --no-audit --no-fund --ignore-scripts \
  @walletpass/pass-js@6.9.8 passkit-generator@3.6.1

cat > write.js <<'JS'
const { Template } = require('@walletpass/pass-js');
const { PKPass } = require('passkit-generator');

const starts = () => ({
  key: 'starts',
  value: '2026-07-02T19:30:00+02:00',
  dateStyle: 'PKDateStyleShort',
  timeStyle: 'PKDateStyleShort',
  ignoresTimeZone: true,
});
const server = process.env.TZ.padEnd(16);

const one = new Template('eventTicket', {}).createPass({});
one.primaryFields.add(starts());
console.log(server, 'pass-js          ', JSON.parse(JSON.stringify(one)).eventTicket.primaryFields[0].value);

const other = new PKPass({});
other.type = 'eventTicket';
other.primaryFields.push(starts());
console.log(server, 'passkit-generator', other.primaryFields[0].value);
JS
for zone in Europe/Berlin UTC America/New_York; do TZ=$zone node write.js; done | tee seen

cat > expected <<'TEXT'
Europe/Berlin    pass-js           2026-07-02T19:30+02:00
Europe/Berlin    passkit-generator 2026-07-02T19:30:00+02:00
UTC              pass-js           2026-07-02T17:30+00:00
UTC              passkit-generator 2026-07-02T19:30:00+02:00
America/New_York pass-js           2026-07-02T13:30-04:00
America/New_York passkit-generator 2026-07-02T19:30:00+02:00
TEXT
diff expected seen || { echo "The behaviour changed: expected lines have <, today's have >." >&2; exit 1; }
