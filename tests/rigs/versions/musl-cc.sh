#!/usr/bin/env bash
# Compiles a program with the musl of another Debian release, linked statically: by this machine's gcc, with the
# headers and the library of the directory that make-root.sh makes. trixie has musl 1.2.5, whose semaphores are others
# than those of Debian bookworm's 1.2.3.
#
#   tests/rigs/versions/musl-cc.sh [arguments of gcc]
set -euo pipefail
root=$("$(dirname "$0")/make-root.sh" trixie)
musl=$(uname -m)-linux-musl
library=$root/usr/lib/$musl
exec gcc -static -nostdlib -nostdinc \
    -isystem "$root/usr/include/$musl" -isystem "$(gcc -print-file-name=include)" \
    "$library/crt1.o" "$library/crti.o" "$@" \
    -L"$library" -Wl,--start-group -lc -lgcc -lgcc_eh -Wl,--end-group "$library/crtn.o"
