#!/usr/bin/env bash
# Updates zoneinfo.tar.gz, the time zone rules in the binary, from Debian's package tzdata (IANA's data, public domain).
#
#   timezone/update.sh [VERSION]     `apt-cache policy tzdata` prints the newest version
#
# Needs Debian and network access; builds and CI do not.
set -euo pipefail
cd "$(dirname "$0")"
version=${1:-2026f-0+deb12u1}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
apt-get update -qq
(cd "$work" && apt-get download -qq -o APT::Sandbox::User=root "tzdata=$version" && dpkg-deb -x tzdata_*.deb .)
source=$work/usr/share/zoneinfo/tzdata.zi

zic -b slim -d "$work/zones" "$source"
sed -n '1s/^# version //p' "$source" >"$work/zones/+VERSION"
tar --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 --mode=u=rw,go=r -C "$work/zones" -cf - . | gzip -9n >zoneinfo.tar.gz
sed -i "s/^version=.*/version=\${1:-$version}/" update.sh
go test .
