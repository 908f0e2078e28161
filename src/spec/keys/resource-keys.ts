import { integer, transform } from '../yaml/combinators.ts'
import { boolean, byteSize, cpuCount, memoryLimit } from '../yaml/scalars.ts'
import { listOf } from '../yaml/value-parser.ts'
import {
  convertBlkioConfig,
  convertDeploy,
  convertDevices,
  convertGpus,
  toNanoCpus,
  toUlimits,
} from './conversions.ts'
import { ignored, type KeyTable, NOT_FOR_CHILDREN, partial, rejected, SUPPORTED } from './key.ts'
import { blkioConfig, bytes, device, gpus, text, ulimits } from './value-parsers.ts'

const WINDOWS_ONLY = ignored('it applies only to Windows containers; use `cpus`')

/** The keys that limit or reserve CPU, memory and devices. */
export const RESOURCE_KEYS = {
  deploy: {
    parser: (compose) => compose.deploy,
    convert: convertDeploy,
    parts: {
      endpoint_mode: partial(
        "as in Swarm: with `dnsrr` the service's name resolves to the addresses of its replicas",
      ),
      labels: ignored('a service is not a Docker object here; use `labels`'),
      mode: rejected(
        'use `replicated` or `global`; for a job, let another service depend on it with `service_completed_successfully`, or give it `x-serfnode.schedule`',
        ({ mode }) => (mode === 'replicated' || mode === 'global' ? undefined : mode),
      ),
      'placement.constraints': partial('every host satisfies any `node.role` constraint'),
      'placement.max_replicas_per_node': SUPPORTED,
      'placement.preferences': rejected('remove it: replicas are always spread over the hosts'),
      replicas: SUPPORTED,
      'resources.limits.cpus': SUPPORTED,
      'resources.limits.memory': SUPPORTED,
      'resources.limits.pids': SUPPORTED,
      'resources.reservations.cpus': SUPPORTED,
      'resources.reservations.devices': SUPPORTED,
      'resources.reservations.generic_resources': ignored('only Swarm uses it; use a constraint'),
      'resources.reservations.memory': SUPPORTED,
      restart_policy: partial('only `condition` and `max_attempts`; Serfnode chooses the delays'),
      rollback_config: ignored('a rollback works like an update'),
      update_config: partial(
        'only `order` and `failure_action: rollback`; replicas are always updated one at a time',
      ),
    },
    child: { hint: 'use "mem_limit" and "cpus" for limits, and more nodes for replicas' },
  },
  mem_limit: {
    parser: bytes,
    convert: (size) => ({ host: { Memory: Number(size) } }),
    child: { parser: memoryLimit, description: 'The memory limit, such as `256m`; at least `6m`.' },
  },
  mem_reservation: {
    parser: bytes,
    convert: (size) => ({ host: { MemoryReservation: Number(size) } }),
    child: { description: 'A lower memory limit that applies when the host is short of memory.' },
  },
  memswap_limit: {
    parser: bytes,
    convert: (size) => ({ host: { MemorySwap: Number(size) } }),
    child: { description: 'The limit of memory and swap together, or `-1`. Needs `mem_limit`.' },
  },
  mem_swappiness: {
    parser: transform(integer(-1, 100), String),
    convert: (percent) => ({ host: { MemorySwappiness: Number(percent) } }),
    child: { description: 'How readily the kernel swaps the child out, from 0 to 100.' },
  },
  shm_size: {
    parser: bytes,
    convert: (size) => ({ host: { ShmSize: Number(size) } }),
    child: { parser: byteSize, description: 'The size of `/dev/shm`, such as `256m`.' },
  },
  oom_kill_disable: {
    parser: boolean,
    convert: (OomKillDisable) => ({ host: { OomKillDisable } }),
    child: { description: 'Keeps the kernel from killing the child at its memory limit.' },
  },
  oom_score_adj: {
    parser: integer(-1000, 1000),
    convert: (OomScoreAdj) => ({ host: { OomScoreAdj } }),
    child: {
      description: 'From -1000 to 1000. A host that is out of memory kills the highest first.',
    },
  },
  cpus: {
    parser: (compose) => compose.number,
    convert: (cpus) => ({ host: { NanoCpus: toNanoCpus(cpus) } }),
    child: { parser: cpuCount, description: 'The CPU limit, such as `0.5`.' },
  },
  cpuset: {
    parser: text,
    convert: (CpusetCpus) => ({ host: { CpusetCpus } }),
    child: { description: 'The CPUs that the child may use, such as `0-3` or `0,2`.' },
  },
  cpu_shares: {
    parser: integer(0),
    convert: (CpuShares) => ({ host: { CpuShares } }),
    child: { description: "The child's weight when CPU time is scarce. The default is 1024." },
  },
  cpu_period: {
    parser: integer(0),
    convert: (CpuPeriod) => ({ host: { CpuPeriod } }),
    child: { description: 'The period of `cpu_quota`, in microseconds.' },
  },
  cpu_quota: {
    parser: integer(-1),
    convert: (CpuQuota) => ({ host: { CpuQuota } }),
    child: { description: 'The CPU time in each period, in microseconds.' },
  },
  cpu_rt_period: {
    parser: integer(0),
    convert: (CpuRealtimePeriod) => ({ host: { CpuRealtimePeriod } }),
    child: { description: 'The period of `cpu_rt_runtime`, in microseconds.' },
  },
  cpu_rt_runtime: {
    parser: integer(-1),
    convert: (CpuRealtimeRuntime) => ({ host: { CpuRealtimeRuntime } }),
    child: { description: 'The real-time CPU time in each period, in microseconds.' },
  },
  cpu_count: {
    parser: integer(0),
    convert: (CpuCount) => ({ host: { CpuCount } }),
    support: WINDOWS_ONLY,
    child: NOT_FOR_CHILDREN,
  },
  cpu_percent: {
    parser: integer(0, 100),
    // Compose scales it too.
    convert: (percent) => ({ host: { CpuPercent: percent * 100 } }),
    support: WINDOWS_ONLY,
    child: NOT_FOR_CHILDREN,
  },
  pids_limit: {
    parser: integer(-1),
    convert: (PidsLimit) => ({ host: { PidsLimit } }),
    child: { description: 'The maximum number of processes and threads, or `-1`.' },
  },
  ulimits: {
    parser: ulimits,
    keepsEmpty: true,
    convert: (limits) => ({ host: { Ulimits: toUlimits(limits) } }),
    child: {
      description: 'Resource limits: `{nofile: 65535}` or `{nofile: {soft: 1024, hard: 65535}}`.',
    },
  },
  blkio_config: {
    parser: blkioConfig,
    convert: convertBlkioConfig,
    child: {
      description: 'Limits of disk I/O: `{device_write_bps: [{path: /dev/sda, rate: 10m}]}`.',
    },
  },
  cgroup_parent: {
    parser: text,
    convert: (CgroupParent) => ({ host: { CgroupParent } }),
    child: { description: 'The cgroup in which the child is placed.' },
  },
  devices: {
    parser: (compose) => compose.devices,
    convert: convertDevices,
    child: {
      parser: listOf(device, { allowSingle: true }),
      description: 'Host devices to expose: `/dev/ttyUSB0` or `/dev/ttyUSB0:/dev/modem:rw`.',
    },
  },
  gpus: {
    parser: gpus,
    convert: convertGpus,
    child: { description: 'GPUs: `all`, or a list such as `[{driver: nvidia, count: 1}]`.' },
  },
} satisfies Partial<KeyTable>
