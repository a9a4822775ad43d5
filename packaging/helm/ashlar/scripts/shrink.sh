# Runs before an upgrade or a rollback, and succeeds once the pods that it will delete hold no data. The first argument is the new number of
# pods, and the second says whether this script may decommission nodes. The third is the revision, if any, in which the first pod still had its
# original volume.
replicas=$1
may_decommission=$2
original_in=$3
surplus="ordinal >= $replicas"

# Helm deletes this job when another operation begins. The first process of a container ignores signals for which it has no handler.
trap 'exit 1' TERM

# The chart of 0.12.0 records only the initial size, and omits it for a single node.
installed=$(recorded replicas || recorded ASHLAR_CLUSTER_INITIAL_SIZE || echo 1)
revision=$(recorded revision)

# Reports an obstacle, and gives up once obstacles have lasted for two minutes, which is enough for a pod to restart.
blocked() {
    say "$1"
    [ $(($(now) - progress_at)) -lt 120 ] || refuse
    confirmed=no
}

await_rebalancing() {
    say "waiting for rebalancing to finish; \`ashlar cluster status\` shows its progress"
    progress_at=$(now) confirmed=no
}

refuse() {
    say "refusing to lower replicas to $replicas. No pod has been deleted"
    exit 1
}

# Succeeds if no pod that will be deleted has joined a ring. This needs no member, so that a cluster that is down can be rolled back.
no_surplus_pod_has_data() {
    # The first ring includes the first pod, so no pod has data while that pod, on its original volume, is still waiting for the ring.
    [ "$original_in" ] && [ "$original_in" = "$revision" ] && is_forming "$(ask "$release-0" status --json)" && return 0
    # A pod without an address may still have a volume, so each one that the release has must answer.
    number=$replicas
    while [ "$number" -lt "$installed" ] || ! has_no_address "$release-$number.$DOMAIN"; do
        is_forming "$(ask "$release-$number" status --json)" || return 1
        number=$((number + 1))
    done
}

progress_at=$(now)
confirmed=no
while true; do
    if [ "$(recorded revision)" != "$revision" ]; then
        say "the release has changed since this job began"
        refuse
    elif ! find_peer; then
        no_surplus_pod_has_data && exit 0
        blocked "no node responds, so it is unknown whether the pods from $release-$replicas on hold data. Start them first"
    elif members=$(nodes_where "$view" "member && $surplus") && [ -z "$members" ]; then
        running=$(nodes_where "$view" "!down && $surplus")
        hinted=$(nodes_where "$view" "!down && hints && $surplus")
        if [ "$(nodes_where "$view" "!down && has_joined && $surplus")" ] && ! is_ring_at_rest; then
            await_rebalancing
        elif [ "$hinted" ]; then
            blocked "these nodes have not delivered their hints: $hinted"
        elif [ -z "$running" ] || [ $confirmed = yes ]; then
            exit 0
        else
            # A pod may be just about to join.
            confirmed=yes
            sleep 4
        fi
    elif [ "$may_decommission" != true ]; then
        say "these nodes hold data: $members. Remove them with \`ashlar cluster plan --leave\` first"
        refuse
    elif added=$(nodes_where "$view" "member && $surplus && ordinal >= $installed") && [ "$added" ]; then
        say "the release has $installed replicas, but these nodes are members too: $added. First upgrade with a value of replicas that includes them"
        refuse
    elif down=$(nodes_where "$view" 'member && down') && [ "$down" ]; then
        blocked "cannot decommission $members while these nodes are down: $down. Repair or force-remove them first"
    elif ! is_ring_at_rest; then
        await_rebalancing
    elif change_ring --leave $members; then
        progress_at=$(now) confirmed=no
    else
        # A plan that needs --allow carries a risk, which only the operator may accept.
        ! contains "$outcome" --allow || refuse
        blocked "$said"
    fi
    sleep 2
done
