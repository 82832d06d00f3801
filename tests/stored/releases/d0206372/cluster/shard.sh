#!/bin/sh
# Runs shard $1 of 2, or the one that the engine names. Running it twice changes nothing.
shard=${1:-${HQ_TASK_ID:-${SLURM_ARRAY_TASK_ID:-$JOB_COMPLETION_INDEX}}}
unset CDPATH
cd -P -- "$(dirname -- "$0")" && cd .. || exit 2
exec squall explore --shard "$shard/2" --out cluster/shards/"$shard" --jobs 1 solo/restart --seeds 4
