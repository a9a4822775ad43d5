# Functions for the other scripts in this directory. The chart embeds the scripts in the pod's specification, so an upgrade does not change
# them in a running pod. They use only the programs of a minimal Debian system, and `ashlar` commands that exist in 0.12.0.
#
# POD is the name of the pod, DOMAIN the host name of the nodes' service, and SCRATCH a directory that lasts as long as the pod. RECORD is
# the directory where the release's ConfigMap is mounted. Its files are updated within about a minute of an upgrade.
release=${DOMAIN%%.*}
data=${ASHLAR_NODE_DATA_DIRECTORY:-/var/lib/ashlar}

now() { date +%s; }

# Writes a message to the container's log, unless it repeats the previous one. The output of a lifecycle hook would not reach that log.
say() {
    [ "$1" = "${said:-}" ] || printf 'chart: %s\n' "$1" >>/proc/1/fd/1 || true
    said=$1
}

recorded() { cat "$RECORD/$1" 2>/dev/null; }

contains() {
    case $1 in *"$2"*) return 0 ;; esac
    return 1
}

# Succeeds if the cluster's DNS works and has no address for the name.
has_no_address() { ! getent hosts "$1" >/dev/null && getent hosts kubernetes.default.svc >/dev/null; }

# Runs `ashlar` against the pod in the first argument. With TLS it presents the certificate of the node.
ask() (
    admin=$1.$DOMAIN:7312
    shift
    if [ "${ASHLAR_SECURITY_MODE:-}" = required ]; then
        export ASHLAR_TLS_DIR="$SCRATCH"
        ln -sf "${ASHLAR_SECURITY_BUNDLE:-$ASHLAR_SECURITY_KEY}" "$SCRATCH/client.key"
        ln -sf "${ASHLAR_SECURITY_BUNDLE:-$ASHLAR_SECURITY_CERTIFICATE}" "$SCRATCH/client.crt"
        ln -sf "${ASHLAR_SECURITY_BUNDLE:-$ASHLAR_SECURITY_AUTHORITY}" "$SCRATCH/authority.crt"
    fi
    ashlar --admin "$admin" "$@" 2>&1
)

# Takes the output of `ashlar status --json` and an awk condition on the variables below, and prints the names of the nodes that meet it.
nodes_where() {
    printf '%s\n' "$1" | sed 's/{"node":"/\n/g' |
        sed -n 's/^[0-9a-f]*","name":"\([^"]*\)","state":"\([^"]*\)".*"epoch":\([0-9]*\),.*"hints_pending":\([0-9]*\),.*"member":\([a-z]*\).*/\1 \2 \3 \4 \5/p' |
        awk -v release="$release" '{
            name = $1; down = $2 == "down"; epoch = $3 + 0; has_joined = epoch > 0; hints = $4 + 0; member = $5 == "true"
            ordinal = name ~ "^" release "-[0-9]+$" ? substr(name, length(release) + 2) + 0 : -1
        } '"$2"' { printf "%s%s", separator, name; separator = " " }'
}

is_forming() { contains "$1" '"state":"forming"'; }

has_left() { contains "$1" "has been removed from the cluster"; }

# Sets `peer` to one of the first three pods that is a member and responds, and `view` to the output of `ashlar status` there.
find_peer() {
    for peer in "$release-0" "$release-1" "$release-2"; do
        [ "$peer" != "${POD:-}" ] || continue
        view=$(ask "$peer" status --json)
        is_forming "$view" || [ -z "$(nodes_where "$view" "member && name == \"$peer\"")" ] || return 0
    done
    return 1
}

is_ring_at_rest() { contains "$(ask "$peer" cluster status --json)" '"plan":"","partitions_moving":0,'; }

# Plans and commits a change of membership at `peer`. The arguments are --join or --leave, and the names of the nodes.
change_ring() {
    option=$1
    shift
    for name; do
        set -- "$@" "$option" "$name"
        shift
    done
    outcome=$(ask "$peer" cluster plan "$@" --json) &&
        outcome=$(ask "$peer" cluster commit "$(printf '%s\n' "$outcome" | sed -n 's/.*"plan":"\([0-9a-f]*\)".*/\1/p')") &&
        say "committed the plan $*" && return 0
    say "cannot apply the plan $*: $(printf '%s\n' "$outcome" | tail -n 1)"
    return 1
}
