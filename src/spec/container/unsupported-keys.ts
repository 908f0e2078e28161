const words = (text: string): readonly string[] => text.split(/\s+/).filter(Boolean)

/**
 * Compose keys and `docker run` options that children do not support. They are not typos (`pid` is
 * not a misspelled `cpus`), so no similar name is suggested for them.
 */
export const UNSUPPORTED_COMPOSE_KEYS = words(`
  annotations attach blkio_config cgroup cgroup_parent cpu_count cpu_percent cpu_period cpu_quota
  cpu_rt_period cpu_rt_runtime cpu_shares cpuset credential_spec develop device_cgroup_rules
    external_links ipc isolation label_file log_driver log_opt mem_reservation mem_swappiness
    memswap_limit models oom_kill_disable oom_score_adj pid pids_limit platform post_start pre_stop
    profiles provider runtime storage_opt use_api_socket userns_mode uts volume_driver`)

export const UNSUPPORTED_RUN_OPTIONS = words(`
  --annotation --blkio-weight --cgroup-parent --cgroupns --cpu-count --cpu-percent --cpu-period
  --cpu-quota --cpu-rt-period --cpu-rt-runtime --cpu-shares -c --cpuset-cpus --cpuset-mems
  --device-cgroup-rule --disable-content-trust --ipc --isolation
  --kernel-memory --memory-reservation --memory-swap --memory-swappiness
  --oom-kill-disable --oom-score-adj --pid --pids-limit --platform -q --quiet --runtime
  --storage-opt --use-api-socket --userns --uts
  --volume-driver`)
