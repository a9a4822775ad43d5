# Functions for the other scripts in this directory. The chart embeds the scripts in the pod's specification, so an upgrade does not change
# them in a running pod. They use only the programs of a minimal Debian system, and work with images from 0.12.0 on.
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

# Takes the output of a release before 0.16.0, and prints what --porcelain would have said. This is the only function that knows the wording
# of messages and the order of JSON fields, which no longer change in those releases.
reason_of_older_node() {
    case $1 in
    *"Waiting will not help"*) echo "verdict never" ;;
    *"it is not safe to stop"*) echo "verdict wait" ;;
    *'"state":"forming"'*) echo "standing forming" ;;
    *"has been removed from the cluster"*) echo "standing removed" ;;
    *'"verdict":'*) echo "standing joined" ;;
    esac
    ! contains "$1" "only in memory" || echo "only_in_memory true"
    printf '%s\n' "$1" | sed -n 'h; s/.*"epoch":\([0-9]*\),"uptime_s":\([0-9]*\).*/epoch \1\nuptime_s \2/p
        g; s/.*"problem":"\([^"]*\)".*/problem \1/p
        g; s/.*replicator is [^"]* on this node and \([a-z0-9_]*\) [^ ]* on the other.*/other_replicator \1/p'
    printf '%s\n' "$1" | sed 's/{"node":"/\n/g' |
        sed -n 's/^[0-9a-f]*","name":"\([^"]*\)","state":"\([^"]*\)".*"rack":"\([^"]*\)".*"epoch":\([0-9]*\),.*"hints_kept":\([0-9]*\),.*"member":\([a-z]*\).*/node name=\1 state=\2 rack=\3 epoch=\4 hints_stored=\5 member=\6/p'
}

# Runs a command with --porcelain. If the CLI is too old for that option, the first argument, which may be empty, takes its place.
porcelain() (
    instead=$1
    shift
    output=$("$@" --porcelain 2>&1)
    code=$?
    if [ $code = 2 ]; then
        output=$("$@" $instead 2>&1)
        code=$?
        reason_of_older_node "$output"
    fi
    printf '%s\n' "$output"
    exit $code
)

# Prints the status of the pod in the argument, or of the local node if there is no argument.
status_of() { if [ "${1:-}" ]; then porcelain --json ask "$1" status; else porcelain --json ashlar status; fi; }

# Takes porcelain output and the name of a line, and prints that line's value. A command that has failed leaves all values empty.
field() { printf '%s\n' "$1" | sed -n "/^$2 /{s///p;q}"; }

# Takes a status and an awk condition on the variables below, and prints the names of the nodes that meet it. A third argument selects
# another field to print.
nodes_where() {
    printf '%s\n' "$1" | awk -v release="$release" -v shown="${3:-name}" '
        $1 != "node" { next }
        {
            for (i = 2; i <= NF; i++) { at = index($i, "="); of[substr($i, 1, at - 1)] = substr($i, at + 1) }
            name = of["name"]; down = of["state"] == "down"; alive = of["state"] == "alive"; member = of["member"] == "true"
            epoch = of["epoch"] + 0; has_joined = epoch > 0; hints = of["hints_stored"] != "0"
            ordinal = name ~ "^" release "-[0-9]+$" ? substr(name, length(release) + 2) + 0 : -1
        } '"$2"' { printf "%s%s", separator, of[shown]; separator = " " }'
}

is_forming() { [ "$(field "$1" standing)" = forming ]; }

has_left() { [ "$(field "$1" standing)" = removed ]; }

# Succeeds if the status shows that this pod's node stores no hints.
has_delivered_hints() { [ "$(nodes_where "$1" "name == \"$POD\" && !down" hints_stored)" = 0 ]; }

# Sets `peer` to one of the first three pods that is a member and responds, and `view` to the output of `ashlar status` there.
find_peer() {
    for peer in "$release-0" "$release-1" "$release-2"; do
        [ "$peer" != "${POD:-}" ] || continue
        view=$(status_of "$peer")
        is_forming "$view" || [ -z "$(nodes_where "$view" "member && name == \"$peer\"")" ] || return 0
    done
    return 1
}

is_ring_at_rest() {
    ring=$(ask "$peer" cluster status --json) && contains "$ring" '"plan":""' && printf '%s\n' "$ring" | grep -q '"partitions_moving":0[,}]'
}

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
