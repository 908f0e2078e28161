import { boolean, capability, oneOf, singleLine } from '../yaml/scalars.ts'
import { listOf, located } from '../yaml/value-parser.ts'
import { convertSecurityOptions } from './conversions.ts'
import {
  findSharedNamespace,
  type KeyTable,
  NOT_FOR_CHILDREN,
  partial,
  rejected,
  SERVICE_NAMESPACE,
  sharedService,
} from './key.ts'
import { setOf, stringMap, text } from './value-parsers.ts'

const WINDOWS_ONLY = 'it applies only to Windows containers'

const OWN_OR_HOST_NAMESPACE = rejected(
  'use `host`, or run both programs in one container',
  findSharedNamespace,
)

/** The keys about privileges and isolation. */
export const SECURITY_KEYS = {
  privileged: {
    parser: boolean,
    convert: (Privileged) => ({ host: { Privileged } }),
    child: { description: 'Runs the child in privileged mode, with full root access to the host.' },
  },
  cap_add: {
    parser: (compose) => setOf(compose.asWritten(capability)),
    convert: (names) => ({ host: { CapAdd: [...names] } }),
    child: { parser: listOf(capability), description: 'Capabilities to add, such as `NET_ADMIN`.' },
  },
  cap_drop: {
    parser: (compose) => setOf(compose.asWritten(capability)),
    convert: (names) => ({ host: { CapDrop: [...names] } }),
    child: { parser: listOf(capability), description: 'Capabilities to drop, or `ALL`.' },
  },
  security_opt: {
    parser: (compose) => compose.securityOptions,
    convert: convertSecurityOptions,
    child: {
      parser: listOf(located(singleLine('an option such as no-new-privileges', 4096)), {
        allowSingle: true,
      }),
      description:
        'Security options, such as `no-new-privileges`, `label=disable` or `seccomp=profile.json` (a path relative to serfnode.yml).',
    },
  },
  sysctls: {
    parser: stringMap,
    convert: (Sysctls) => ({ host: { Sysctls } }),
    child: {
      description:
        "Kernel parameters, such as `kernel.shmmax: 68719476736`. Children share the node's network, so set network parameters in the node's `docker run`.",
    },
  },
  device_cgroup_rules: {
    parser: setOf(text),
    convert: (rules) => ({ host: { DeviceCgroupRules: [...rules] } }),
    child: { description: 'Further devices that the child may open, such as `"c 188:* rw"`.' },
  },
  runtime: {
    parser: text,
    convert: (Runtime) => ({ host: { Runtime } }),
    child: { description: 'The OCI runtime, such as `nvidia`.' },
  },
  cgroup: {
    parser: oneOf(['host', 'private']),
    convert: (CgroupnsMode) => ({ host: { CgroupnsMode } }),
    child: { description: 'The cgroup namespace: `host` or `private`.' },
  },
  ipc: {
    parser: text,
    convert: (IpcMode) => (sharedService(IpcMode) ? {} : { host: { IpcMode } }),
    support: SERVICE_NAMESPACE,
    child: NOT_FOR_CHILDREN,
  },
  pid: {
    parser: text,
    convert: (PidMode) => (sharedService(PidMode) ? {} : { host: { PidMode } }),
    support: SERVICE_NAMESPACE,
    child: NOT_FOR_CHILDREN,
  },
  uts: {
    parser: text,
    convert: (UTSMode) => ({ host: { UTSMode } }),
    support: OWN_OR_HOST_NAMESPACE,
    child: NOT_FOR_CHILDREN,
  },
  userns_mode: {
    parser: text,
    convert: (UsernsMode) => ({ host: { UsernsMode } }),
    child: NOT_FOR_CHILDREN,
  },
  use_api_socket: {
    parser: boolean,
    support: partial(
      "the socket of the replica's host; the registry logins are stored on every host, as secrets are",
    ),
    child: { hint: 'list the Docker socket in "volumes"' },
  },
  isolation: {
    parser: text,
    support: rejected(WINDOWS_ONLY, (mode) => (mode === 'default' ? undefined : mode)),
    child: NOT_FOR_CHILDREN,
  },
  credential_spec: {
    parser: (compose) => compose.credentialSpec,
    support: rejected(WINDOWS_ONLY),
    child: NOT_FOR_CHILDREN,
  },
} satisfies Partial<KeyTable>
