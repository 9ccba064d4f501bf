#!/bin/sh
# Publishes a version of three packages in a package source of this host alone: verify-part, as a role installs one,
# verify-library, and verify-rival, which conflicts with the first.
set -eu

version=$1
source=/srv/verify
mkdir -p "$source"
cd "$source"
rm -f ./*.deb
: >Packages
for name in verify-part verify-library verify-rival; do
    mkdir -p "/tmp/$name/DEBIAN"
    printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: nobody <nobody@localhost>\nDescription: test\n' \
        "$name" "$version" >"/tmp/$name/DEBIAN/control"
    [ "$name" != verify-rival ] || echo "Conflicts: verify-part" >>"/tmp/$name/DEBIAN/control"
    dpkg-deb --build --root-owner-group "/tmp/$name" "$name.deb" >/dev/null
    {
        cat "/tmp/$name/DEBIAN/control"
        printf 'Filename: ./%s\nSize: %s\n' "$name.deb" "$(stat -c %s "$name.deb")"
        printf 'SHA256: %s\n\n' "$(sha256sum "$name.deb" | cut -d ' ' -f 1)"
    } >>Packages
    rm -r "/tmp/$name"
done
printf 'Origin: verify\nLabel: verify\nSuite: verify\nDate: %s\nSHA256:\n %s %s Packages\n' \
    "$(date -Ru)" "$(sha256sum Packages | cut -d ' ' -f 1)" "$(stat -c %s Packages)" >Release

echo "deb [trusted=yes] file:$source ./" >/etc/apt/sources.list.d/verify.list
# It may upgrade by itself what comes from there, and nothing else.
cat >/etc/apt/apt.conf.d/99verify <<'CONF'
#clear Unattended-Upgrade::Origins-Pattern;
Unattended-Upgrade::Origins-Pattern { "origin=verify"; };
CONF
apt-get update --quiet=2 -o Dir::Etc::sourcelist=sources.list.d/verify.list -o Dir::Etc::sourceparts=- \
    -o APT::Get::List-Cleanup=0
# Programs that read all of Debian's package lists need more memory than the lab's smallest hosts have.
if [ "$version" = 2 ]; then
    printf 'Dir::Etc::sourcelist "sources.list.d/verify.list";\nDir::Etc::sourceparts "-";\n' >>/etc/apt/apt.conf.d/99verify
fi
