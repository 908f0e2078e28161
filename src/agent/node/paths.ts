import { STATE_DIR } from '../../cluster/secret/secret-file.ts'

/** Where a node keeps what lives as long as its container runs; each file in it is closed. */
export const RUN_DIR = '/run/serfnode'
export const BOOT_FILE = `${RUN_DIR}/boot.json`
/** The own container as the engine showed it last. */
export const OWN_INSPECT_FILE = `${RUN_DIR}/own.json`
export const STATUS_FILE = `${RUN_DIR}/status.json`
/** The history of events; see `events/journal`. */
export const EVENTS_FILE = `${RUN_DIR}/events.jsonl`
/** Payloads of large events. */
export const BODIES_DIR = `${RUN_DIR}/bodies`
/** Which children have ended for good; kept when the container is started again. */
export const CHILD_EXITS_FILE = `${STATE_DIR}/ends.json`
/** Whether the node leads its role or is drained; kept when the container is started again. */
export const ROLE_FILE = `${STATE_DIR}/role.json`
/** The records that hosts share, and those of the store for users. */
export const CLUSTER_STATE_FILE = `${STATE_DIR}/work.json`
export const KV_FILE = `${STATE_DIR}/kv.json`
/** The id of a host, and the addresses of services on it. */
export const SERVICES_FILE = `${STATE_DIR}/services.json`
/** Which replicas have ended for good. */
export const REPLICA_EXITS_FILE = `${STATE_DIR}/service-ends.json`
export const RPC_AUTH_FILE = `${RUN_DIR}/rpc-auth`
export const SERF_CONFIG_FILE = `${RUN_DIR}/serf/config.json`
/** The gossip keys as this node wants them; its serf gets a copy at each of its starts. */
export const KEYRING_FILE = `${RUN_DIR}/serf/keyring.json`
/** The gossip keys as serf has them, which it writes at each change. */
export const SERF_KEYRING_FILE = `${RUN_DIR}/keyring.json`
/** There when the container is being stopped, and not only the agent. */
export const STOPPING_FILE = `${RUN_DIR}/stopping`
/** What `serfnode handlers` shows. */
export const HANDLERS_FILE = `${RUN_DIR}/handlers.json`
/** A folder for each handler's own use. */
export const HANDLER_DIRS = `${RUN_DIR}/handlers`
export const S6_SERVICES_DIR = '/run/service'
/** The folder that children share with the node, and may write to. */
export const SHARED_DIR = '/serfnode'
export const PROJECT_FILE = '/serfnode.yml'
/** A config.json of Docker's client with the logins for the children's images; the first that is there. */
export const LOGIN_FILES = ['/run/secrets/docker_config', '/root/.docker/config.json']
/** The project's handlers in the image. */
export const HANDLERS_DIR = '/handlers'
/** Loads a handler module; without compilers and with a bounded heap, as the agent itself. */
export const MODULE_HOST = [
  '/usr/local/bin/node',
  '--optimize-for-size',
  '--no-opt',
  '--no-maglev',
  '--max-semi-space-size=1',
  '--max-old-space-size=128',
  '--disable-warning=MODULE_TYPELESS_PACKAGE_JSON',
  '--enable-source-maps',
  '/usr/lib/serfnode/module-host.cjs',
]
export const HOSTS_FILE = '/etc/hosts'
export const RESOLV_CONF = '/etc/resolv.conf'
/** What dnsmasq reads; open to its user. */
export const DNS_DIR = `${RUN_DIR}/dns`
/** Names of the services of a host, which other nodes of its engine read. */
export const SERVICE_NAMES_FILE = `${DNS_DIR}/services/names`
/** What the forwarder reads: its configuration, and the certificate with its key. */
export const PROXY_DIR = `${RUN_DIR}/forward`
/** The HTTP API with all rights; children do not see it. */
export const CONTROL_SOCKET = `${RUN_DIR}/control.sock`
/** Serf's uid and gid: high, so that it is never a group of the host. */
export const SERF_UID = 60_000
/** There in a task of Docker Swarm: PID 1 then waits until the agent has removed the children. */
export const SWARM_TASK_FILE = `${RUN_DIR}/task`
