# Checks that the cluster's members match the release's pods after an operation, and changes nothing. The first argument is the number of
# pods. The second is "true" if a node may still be leaving because of an interrupted job.
replicas=$1
may_be_leaving=$2

trap 'exit 1' TERM

deadline=$(($(now) + 240))
while [ "$(now)" -lt $deadline ]; do
    if ! find_peer; then
        say "waiting for a member, in order to check that the cluster has no more nodes than the release has pods"
    elif missing=$(nodes_where "$view" "member && ordinal >= $replicas") && [ "$missing" ]; then
        say "these nodes hold data, but the release has no pods for them: $missing. Upgrade with a value of replicas that includes them"
        exit 1
    elif [ "$may_be_leaving" != true ]; then
        exit 0
    elif ! is_ring_at_rest; then
        say "waiting for rebalancing to finish, because an interrupted upgrade may have decommissioned a node"
        deadline=$(($(now) + 240))
    elif find_peer && left=$(nodes_where "$view" "!member && !down && has_joined && ordinal >= 0 && ordinal < $replicas"); then
        [ "$left" ] || exit 0
        say "these nodes have left the cluster: $left. Delete their pods, so that they join again"
    fi
    sleep 2
done
exit 1
