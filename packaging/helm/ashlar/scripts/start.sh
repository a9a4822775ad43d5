# Prepares the node, and then runs the command in the arguments. A loop in the background adds the node to the cluster, and decides whether the
# pod may become ready: the startup probe waits for the file `admitted`.
rm -f "$SCRATCH/admitted"

# The zone comes from the pod's label, or from the description of the machine that the init container has saved.
if [ "${ZONE_FROM:-}" ]; then
    [ "$ZONE_FROM" = podLabel ] || ZONE=$(sed -n 's/^ *"topology\.kubernetes\.io\/zone": *"\([^"]*\)".*/\1/p' "$SCRATCH/machine.json")
    if [ -z "${ZONE:-}" ]; then
        say "cannot start without a zone: zones.source is $ZONE_FROM, but there is no label topology.kubernetes.io/zone"
        exit 1
    fi
    export ASHLAR_NODE_RACK="$ZONE"
fi

# Apply the rack and the replicator that adopt_placement (below) saved before it restarted the container.
[ ! -e "$SCRATCH/rack" ] || export ASHLAR_NODE_RACK="$(cat "$SCRATCH/rack")"
[ ! -e "$SCRATCH/replicator" ] || export ASHLAR_REPLICATOR_USE="$(cat "$SCRATCH/replicator")"

# A pod that `kubectl scale` adds to a single node must not form a ring of its own.
if [ "${REPLICAS:-}" = 1 ] && [ "$POD" != "$release-0" ]; then
    export ASHLAR_CLUSTER_SEEDS="$release-0.$DOMAIN:7314" ASHLAR_CLUSTER_INITIAL_SIZE=2
fi

# A node that has left the cluster can rejoin only with an empty data directory. Move its old data into the directory that handle_removal
# created before the restart.
for aside in "$data"/removed-*.next; do
    [ -d "$aside" ] || continue
    find "$data" -mindepth 1 -maxdepth 1 ! -name 'removed-*' ! -name lost+found -exec mv -t "$aside" {} + &&
        mv -T "$aside" "${aside%.next}" || exit 1
    say "this node had left the cluster and joins as a new one. Its old data is in ${aside%.next}"
done

joins_by_itself() { [ "${JOIN:-}" = true ] && [ "${ASHLAR_CLUSTER_JOIN:-no}" = no ]; }

admit() { touch "$SCRATCH/admitted" "$SCRATCH/was-admitted"; }

# Restarts the node by stopping it; Kubernetes then starts the container again. The node runs under this script's process ID, through exec.
restart() {
    say "restarting: $1"
    rm -f "$SCRATCH/admitted"
    kill $$
    exit 0
}

# Handles a node that has left the cluster. If it left during this pod's lifetime, the pod is about to be deleted and must not rejoin. A pod
# that was created afterwards is meant to rejoin.
handle_removal() {
    if ! has_delivered_hints "$status"; then
        say "this node has left the cluster, and is delivering its hints"
    elif [ -e "$SCRATCH/admitted" ]; then
        restart "this node has left the cluster, so the pod must no longer be ready"
    elif ! joins_by_itself; then
        say "this node has left the cluster. To add it again, delete the pod with its claim"
    elif [ -e "$SCRATCH/was-admitted" ]; then
        say "this node has left the cluster. Lower replicas, or delete the pod so that it joins again"
    elif mkdir "$data/removed-$(date -u +%Y%m%dT%H%M%S).next"; then
        restart "this volume belongs to a node that has left the cluster"
    fi
}

# Succeeds if this node's view of the membership is probably current. A node that was removed while it was down may not know that yet.
is_up_to_date() {
    [ "$(nodes_where "$status" member)" = "$POD" ] || [ "$(field "$status" uptime_s)" -ge 20 ] || {
        [ "$(nodes_where "$status" "!down && has_joined && name != \"$POD\"")" ] &&
            [ -z "$(nodes_where "$status" "epoch > $(field "$status" epoch)")" ]
    }
}

# Succeeds if the rack appears to date from before zones were enabled: it is the default rack, or all members are in one rack.
is_former_rack() { [ "$1" = rack1 ] || [ "$(nodes_where "$view" member rack | tr ' ' '\n' | sort -u | wc -l)" = 1 ]; }

# Restarts a new node with the replicator that the cluster uses, or with the rack of the node that it replaces. The node cannot join unless
# they match, and the ring keeps both until a plan changes them, even if the chart's `zones` value has changed.
adopt_placement() {
    used=$(field "$view" replicator)
    [ "$used" ] || used=$(field "$(reason_of_older_node "$status")" other_replicator)
    if [ "$used" ] && [ "$used" != "${ASHLAR_REPLICATOR_USE:-simple}" ]; then
        echo "$used" >"$SCRATCH/replicator"
        restart "the cluster uses the replicator $used"
    fi
    rack=$(nodes_where "$view" "member && name == \"$POD\"" rack)
    # If zones are enabled, the node keeps its zone as its rack, unless the old rack dates from before zones were enabled.
    if [ "$rack" ] && [ "$rack" != "${ASHLAR_NODE_RACK:-rack1}" ] && { [ -z "${ZONE_FROM:-}" ] || is_former_rack "$rack"; }; then
        echo "$rack" >"$SCRATCH/rack"
        restart "the node that this one replaces is in the rack $rack"
    fi
}

# New pods are added in one plan, so that data moves only once.
join() {
    members=" $(nodes_where "$view" member) "
    waiting=
    for name in $(nodes_where "$view" '!has_joined && !down && ordinal >= 0'); do
        contains "$members" " $name " || waiting="$waiting $name"
    done
    down=$(nodes_where "$view" 'member && down')
    if [ "$down" ]; then
        say "waiting to join, because these nodes are down: $down"
    elif [ "$(echo $members $waiting | wc -w)" -lt "${REPLICAS:-1}" ] && [ "$(now)" -lt $patience ]; then
        say "waiting for the other new pods, in order to join with them"
    elif ! is_ring_at_rest; then
        say "waiting to join until the rebalancing in progress has finished"
    elif [ "$waiting" ]; then
        change_ring --join $waiting || sleep 8
    fi
}

# Succeeds if the peer sees this node waiting to join. A node that has the name of a member is waiting to replace that member instead.
is_new() {
    [ "$(nodes_where "$view" "name == \"$POD\" && alive && !has_joined")" ] && [ -z "$(nodes_where "$view" "name == \"$POD\" && member")" ]
}

await_ring() {
    if find_peer; then
        adopt_placement
        if joins_by_itself && is_new; then join; return; fi
    elif size=$(recorded replicas) && [ "$size" != "${REPLICAS:-$size}" ]; then
        restart "replicas has changed to $size before the cluster has formed"
    fi
    say "not in the ring yet: $(field "$status" problem)"
}

supervise() {
    patience=$(($(now) + 60))
    pause=1
    while sleep $pause; do
        pause=2
        status=$(status_of)
        [ "$(field "$status" standing)" ] || status=$(status_of "$POD")
        if [ -z "$(field "$status" standing)" ]; then
            [ -e "$SCRATCH/admitted" ] || [ "$(now)" -lt $patience ] || say "not ready, because \`ashlar status\` fails: $status"
        elif has_left "$status"; then
            handle_removal
        elif is_forming "$status"; then
            # Let the startup probe pass now. The pod still gets no traffic, because the readiness probe fails until the node is a member.
            admit
            await_ring
        elif [ -e "$SCRATCH/admitted" ]; then
            pause=5
        elif [ "$(nodes_where "$status" "member && name == \"$POD\"")" ] && is_up_to_date; then
            admit
        fi
    done
}

supervise &
exec "$@"
