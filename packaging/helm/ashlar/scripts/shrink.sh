# Runs before an upgrade or a rollback, and succeeds once the pods that Helm will delete hold no data. The first argument is the new number
# of pods, and the second says whether this script may decommission nodes. The third is the Helm revision in which the first pod was known
# to have its original volume, or empty.
replicas=$1
may_decommission=$2
original_in=$3
surplus="ordinal >= $replicas"

# Helm deletes this job when another operation begins. The trap is needed because a container's first process ignores SIGTERM without one.
trap 'exit 1' TERM

# The chart of 0.12.0 records only the initial size, and omits it for a single node.
installed=$(recorded replicas || recorded ASHLAR_CLUSTER_INITIAL_SIZE || echo 1)
revision=$(recorded revision)

# Logs why the job cannot proceed, and fails if there has been no progress for two minutes, which is enough for a pod to restart.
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

# Succeeds if none of the pods that will be deleted has joined a ring. It works without any running member, so that a cluster that is down
# can be rolled back.
no_surplus_pod_has_data() {
    # The cluster cannot form without the first pod. If that pod has its original volume and is still waiting, no pod has any data yet.
    [ "$original_in" ] && [ "$original_in" = "$revision" ] && is_forming "$(status_of "$release-0")" && return 0
    # A pod that is not running may still have data on its volume, so every pod that will be deleted must respond.
    number=$replicas
    while [ "$number" -lt "$installed" ] || ! has_no_address "$release-$number.$DOMAIN"; do
        is_forming "$(status_of "$release-$number")" || return 1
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
            # Check once more after a pause, because a pod that will be deleted may be just about to join.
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
        # An invalid plan will not become valid by waiting. It may carry a risk, for example, which only the operator may accept.
        ! contains "$outcome" '"name":"invalid_request"' || refuse
        blocked "$said"
    fi
    sleep 2
done
