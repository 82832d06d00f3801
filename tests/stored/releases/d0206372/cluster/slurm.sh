#!/bin/sh
# squall explore solo/restart --seeds 4
# Submit it in this folder: sbatch --parsable slurm.sh
#SBATCH --job-name=squall
#SBATCH --array=0-1
#SBATCH --cpus-per-task=1
#SBATCH --requeue
#SBATCH --output=logs/%a.txt
#SBATCH --open-mode=append
exec sh shard.sh "$SLURM_ARRAY_TASK_ID"
