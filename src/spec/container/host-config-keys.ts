import { isIP } from 'node:net'
import type { HostConfigSettings } from '../types.ts'
import { byteSize, matching, singleLine } from '../yaml/scalars.ts'
import { type FieldSpecs, type Located, listOf, located, scalar } from '../yaml/value-parser.ts'
import { device, extraHosts, gpus, logging, stringMap, ulimits } from './host-config-parsers.ts'

/** As parsed: `security_opt` may name a file, which is read later. */
export type RawHostConfig = Required<Omit<HostConfigSettings, 'security_opt'>> & {
  security_opt: Located<string>[]
}

const dnsServer = scalar({
  expected: 'the address of a DNS server',
  parse: (text) => (isIP(text) > 0 ? text : undefined),
})

/** The keys of a child that map to Docker's HostConfig. Each works as in Compose. */
export const hostConfigKeys: FieldSpecs<RawHostConfig> = {
  shm_size: { parser: byteSize, description: 'The size of `/dev/shm`, such as `256m`.' },
  ulimits: {
    parser: ulimits,
    description: 'Resource limits: `{nofile: 65535}` or `{nofile: {soft: 1024, hard: 65535}}`.',
  },
  sysctls: {
    parser: stringMap('kernel parameters as a map, or as a list of name=value'),
    description:
      "Kernel parameters, such as `kernel.shmmax: 68719476736`. Children share the node's network, so set network parameters in the node's `docker run`.",
  },
  devices: {
    parser: listOf(device, { allowSingle: true }),
    description: 'Host devices to expose: `/dev/ttyUSB0` or `/dev/ttyUSB0:/dev/modem:rw`.',
  },
  gpus: {
    parser: gpus,
    description: 'GPUs: `all`, or a list such as `[{driver: nvidia, count: 1}]`.',
  },
  group_add: {
    parser: listOf(matching('a group such as audio or 29', /^[\w.-]{1,64}$/), {
      allowSingle: true,
    }),
    description: 'Additional groups for the user that runs the command.',
  },
  security_opt: {
    parser: listOf(located(singleLine('an option such as no-new-privileges', 4096)), {
      allowSingle: true,
    }),
    description:
      'Security options, such as `no-new-privileges`, `label=disable` or `seccomp=profile.json` (a path relative to serfnode.yml).',
  },
  logging: {
    parser: logging,
    description:
      'The logging driver and its options: `{driver: json-file, options: {max-size: 50m}}`. The default keeps three files of 10 MB.',
  },
  extra_hosts: {
    parser: extraHosts,
    description:
      'Additional entries for the hosts file: `[printer=10.0.0.9, "host.docker.internal=host-gateway"]`, or a map. They apply to all children of the node.',
  },
  dns: {
    parser: listOf(dnsServer, { allowSingle: true }),
    description:
      'DNS servers for names outside the cluster. They apply to all children of the node.',
  },
}
