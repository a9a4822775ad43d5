# Prepares the node, and then runs the command in the arguments.

# The zone comes from the pod's label, or from the description of the machine that the init container has saved.
if [ "${ZONE_FROM:-}" ]; then
    [ "$ZONE_FROM" = podLabel ] || ZONE=$(sed -n 's/^ *"topology\.kubernetes\.io\/zone": *"\([^"]*\)".*/\1/p' "$SCRATCH/machine.json")
    if [ -z "${ZONE:-}" ]; then
        say "cannot start without a zone: zones.source is $ZONE_FROM, but there is no label topology.kubernetes.io/zone"
        exit 1
    fi
    export ASHLAR_NODE_RACK="$ZONE"
fi

# Adds the node to the cluster if it is waiting to join. New pods are added in one plan, so that data moves only once.
join() {
    patience=$(($(now) + 60))
    while sleep 2; do
        status=$(ashlar status --json 2>&1)
        contains "$status" '"verdict":' || continue
        is_forming "$status" || return 0
        # Otherwise the cluster is forming, or this node is replacing a member that has lost its volume.
        contains "$status" "it is waiting to join" && find_peer || continue
        members=" $(nodes_where "$view" member) "
        waiting=
        for name in $(nodes_where "$view" '!has_joined && !down && ordinal >= 0'); do
            contains "$members" " $name " || waiting="$waiting $name"
        done
        down=$(nodes_where "$view" 'member && down')
        if [ "$down" ]; then
            say "waiting to join, because these nodes are down: $down"
        elif [ "$(echo $members $waiting | wc -w)" -lt "${ASHLAR_CLUSTER_INITIAL_SIZE:-1}" ] && [ "$(now)" -lt $patience ]; then
            say "waiting for the other new pods, in order to join with them"
        elif ! is_ring_at_rest; then
            say "waiting to join until the rebalancing in progress has finished"
        elif [ "$waiting" ]; then
            change_ring --join $waiting || sleep 8
        fi
    done
}

if joins_by_itself; then
    # A node that has left can return only without its data, which is moved into the directory that stop.sh has prepared.
    for aside in "$data"/removed-*.next; do
        [ -d "$aside" ] || continue
        find "$data" -mindepth 1 -maxdepth 1 ! -name 'removed-*' ! -name lost+found -exec mv -t "$aside" {} + &&
            mv -T "$aside" "${aside%.next}" || exit 1
        say "this node had left the cluster and joins as a new one. Its old data is in ${aside%.next}"
    done
    join &
fi
exec "$@"
