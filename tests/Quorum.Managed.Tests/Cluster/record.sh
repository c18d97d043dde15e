#!/usr/bin/env bash
# Writes the files in Recordings: what cmap shows on node 1 of a real cluster, before and after reloads. Needs root,
# corosync, corosync-qdevice and corosync-qnetd. The present files are of corosync 3.1.7.
set -euo pipefail
# In a Turkish locale, the range from a to z lacks the letter i.
export LC_ALL=C
here=$(cd "$(dirname "$0")" && pwd)
cluster=$here/../../cluster
CLUSTER_DIR=$(mktemp -d)/cluster
export CLUSTER_DIR CLUSTER_TOKEN=3000
trap '"$cluster" down; rmdir "${CLUSTER_DIR%/*}"' EXIT

# The keys that are read, and one key for each node that totem or knet knows.
wanted='^(config\.reload_status|nodelist\.|quorum\.(device\.(model|votes)|[a-z_]* )|runtime\.votequorum\.'
wanted+='|runtime\.members\.[0-9]*\.status|stats\.knet\.node[0-9]*\.link0\.enabled'
wanted+='|runtime\.config\.totem\.(token|consensus|token_retransmit|cancel_token_hold_on_retransmit) )'

# Scripts for sed. corosync refuses a file in which a running node has another address.
bad_address='s/(ring0_addr: [0-9.]*)\.2\b/\1.22/'
add_node4="\$s/\\}/node {\\nnodeid: 4\\nname: node4\\nring0_addr: 10.77.0.4\\n}\\n}/"
delete() { printf '%s' "/node \\{/{:a;N;/\\}/!ba;/nodeid: $1\\n/d}"; }
add_option() { printf '%s' "s/provider: corosync_votequorum/&\\n$1/"; }

on() { "$cluster" exec "$@"; }
up() { "$cluster" down; env "${@:2}" "$cluster" up "$1"; }
edit() { sed -Ei "$1" "$CLUSTER_DIR"/node*/etc/corosync.conf; }

# The votes of the other nodes come a moment after a reload.
record() {
    sleep 2
    { on 1 corosync-cmapctl; on 1 corosync-cmapctl -m stats; } | grep -E "$wanted" >"$here/Recordings/$1.txt"
}

# accept NAME EDIT
accept() { edit "$2"; on 1 corosync-cfgtool -R; record "$1"; }

# refuse NAME EDIT: all nodes refuse the edit. The files are then restored and reloaded.
refuse() {
    sed -E -i.good -e "$2" -e "$bad_address" "$CLUSTER_DIR"/node*/etc/corosync.conf
    if on 1 corosync-cfgtool -R; then exit 1; fi
    record "$1"
    for file in "$CLUSTER_DIR"/node*/etc/corosync.conf; do mv "$file.good" "$file"; done
    on 1 corosync-cfgtool -R
}

# refuse_alone NAME EDIT: only node 1 refuses the edit.
refuse_alone() {
    edit "$2"
    sed -Ei "$bad_address" "$CLUSTER_DIR/node1/etc/corosync.conf"
    on 2 corosync-cfgtool -R
    record "$1"
}

up 3
record three
refuse three-refused ''
refuse three-refused-without-node3 "$(delete 3)"
refuse three-refused-without-nodes '/^nodelist/,$ {/nodeid/d}'
accept weighted 's/nodeid: 1$/&\nquorum_votes: 3/'
refuse weighted-refused-without-votes '/quorum_votes/d'
refuse weighted-refused-without-node3 "$(delete 3)"

up 3
accept four "$add_node4"
refuse four-refused ''
refuse four-refused-without-node4 "$(delete 4)"
on 1 corosync-quorumtool -e 3
refuse four-expecting-three-refused-without-node4 "$(delete 4)"

up 3
refuse_alone three-refused-alone-with-node4 "$add_node4"

up 3
"$cluster" stop 3
refuse_alone three-refused-alone-with-node4-for-node3 's/(nodeid: |node|ring0_addr: [0-9.]*\.)3$/\14/'

up 3
refuse three-refused-with-node3-renumbered 's/nodeid: 3$/nodeid: 4/'

up 3 'CLUSTER_VOTES=1 1 0'
record voteless
refuse voteless-refused-without-node3 "$(delete 3)"

up 2
record two
accept two_node "$(add_option 'two_node: 1')"
refuse two_node-refused-without-option '/two_node/d'
refuse two_node-refused ''

up 4 'CLUSTER_QUORUM=auto_tie_breaker: 1; auto_tie_breaker_node: highest'
record tie_breaker
refuse tie_breaker-refused-without-its-node '/auto_tie_breaker_node/d'
refuse tie_breaker-refused-without-node4 "$(delete 4)"

up 4 CLUSTER_DEVICE=net
record device
refuse device-refused ''
refuse device-refused-without-device '/^    device \{/,/^    \}/d'
refuse device-refused-without-node4 "$(delete 4)"

up 3
accept new_device "$(add_option 'device {\nmodel: net\nvotes: 1\n}')"
refuse new_device-refused-without-node3 "$(delete 3)"
