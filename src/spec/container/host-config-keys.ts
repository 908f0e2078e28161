import { isIP } from 'node:net'
import type { HostConfigSettings } from '../types.ts'
import { byteSize, matching, singleLine } from '../yaml/scalars.ts'
import { type FieldSpecs, type Located, listOf, located, scalar } from '../yaml/value-parser.ts'
import { device, extraHosts, gpus, logging, stringMap, ulimits } from './host-config-parsers.ts'

/** As written; what `security_opt` names may be a file. */
export type RawHostConfig = Required<Omit<HostConfigSettings, 'security_opt'>> & {
  security_opt: Located<string>[]
}

const address = scalar({
  expected: 'the address of a DNS server',
  parse: (found) => (isIP(found) > 0 ? found : undefined),
})

/** Keys of a child that give it something of its host, each as in Compose. */
export const hostConfigKeys: FieldSpecs<RawHostConfig> = {
  shm_size: { shape: byteSize, meaning: 'The size of `/dev/shm`, such as `256m`.' },
  ulimits: {
    shape: ulimits,
    meaning: 'Limits: `{nofile: 65535}`, or `{nofile: {soft: 1024, hard: 65535}}`.',
  },
  sysctls: {
    shape: stringMap('kernel parameters as a map, or as a list of name=value'),
    meaning:
      "Kernel parameters of the child, such as `kernel.shmmax: 68719476736`. Those of the network are the node's: give them to its `docker run`.",
  },
  devices: {
    shape: listOf(device, { orOne: true }),
    meaning: 'Devices of the host: `/dev/ttyUSB0` or `/dev/ttyUSB0:/dev/modem:rw`.',
  },
  gpus: {
    shape: gpus,
    meaning: 'GPUs: `all`, or a list such as `[{driver: nvidia, count: 1}]`.',
  },
  group_add: {
    shape: listOf(matching('a group such as audio or 29', /^[\w.-]{1,64}$/), { orOne: true }),
    meaning: 'More groups of the user that the command runs as.',
  },
  security_opt: {
    shape: listOf(located(singleLine('an option such as no-new-privileges', 4096)), {
      orOne: true,
    }),
    meaning:
      'Security options, such as `no-new-privileges`, `label=disable`, or `seccomp=profile.json` with a file beside serfnode.yml.',
  },
  logging: {
    shape: logging,
    meaning:
      "Where the child's output goes: `{driver: json-file, options: {max-size: 50m}}`. The default is three files of 10 MB.",
  },
  extra_hosts: {
    shape: extraHosts,
    meaning:
      'Names with addresses: `[printer=10.0.0.9, "host.docker.internal=host-gateway"]`, or a map. All children of the node have them.',
  },
  dns: {
    shape: listOf(address, { orOne: true }),
    meaning:
      'DNS servers for names outside of the cluster. They apply to all children of the node.',
  },
}
