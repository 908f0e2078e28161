import { STATE_DIR } from '../../cluster/secret/secret-file.ts'

/** State that lasts until the container stops. Each file in it is protected by its own mode. */
export const RUN_DIR = '/run/serfnode'
export const BOOT_FILE = `${RUN_DIR}/boot.json`
/** The last inspection of this node's container. */
export const OWN_INSPECT_FILE = `${RUN_DIR}/own.json`
export const STATUS_FILE = `${RUN_DIR}/status.json`
/** The event history. */
export const EVENTS_FILE = `${RUN_DIR}/events.jsonl`
/** The last known hosts, services and replicas. */
export const REPLICA_LISTING_FILE = `${RUN_DIR}/listing.json`
/** The payloads of large events. */
export const BODIES_DIR = `${RUN_DIR}/bodies`
/** The children that have exited for good. Survives a container restart. */
export const CHILD_EXITS_FILE = `${STATE_DIR}/ends.json`
/** How often each child, and each replica, was restarted. */
export const CHILD_RESTARTS_FILE = `${STATE_DIR}/restarts.json`
export const REPLICA_RESTARTS_FILE = `${STATE_DIR}/service-restarts.json`
/** Whether the node leads its role or is drained. Survives a container restart. */
export const ROLE_FILE = `${STATE_DIR}/role.json`
/** The replicated tables: the scheduler's cluster state, and the key-value store for users. */
export const CLUSTER_STATE_FILE = `${STATE_DIR}/work.json`
export const KV_FILE = `${STATE_DIR}/kv.json`
/** The id of this host, and the virtual addresses of services on it. */
export const SERVICES_FILE = `${STATE_DIR}/services.json`
/** What `serfnode host set` has stored, as this host's agent last saw it. */
export const HOST_SETTINGS_FILE = `${STATE_DIR}/host-settings.json`
/** The last known addresses and WireGuard keys of the other hosts. */
export const TUNNEL_PEERS_FILE = `${STATE_DIR}/tunnel-peers.json`
/** The replicas that have exited for good. */
export const REPLICA_EXITS_FILE = `${STATE_DIR}/service-ends.json`
/** The state, exit code and volumes of those replicas, which outlast their containers. */
export const REPLICA_OUTCOMES_FILE = `${STATE_DIR}/service-outcomes.json`
/** What the names of images pointed to when this host learned of their last deployment. */
export const IMAGE_NAMES_FILE = `${STATE_DIR}/image-names.json`
/** The images that commands have built or pulled on this host. */
export const OWNED_IMAGES_FILE = `${STATE_DIR}/owned-images.json`
/** How far the lifecycle hooks of the replicas have come. */
export const HOOK_JOURNAL_FILE = `${STATE_DIR}/hooks.json`
/** The last lines of the replicas' containers that this host has removed. */
export const SAVED_LOGS_DIR = `${STATE_DIR}/logs`
export const RPC_AUTH_FILE = `${RUN_DIR}/rpc-auth`
export const SERF_CONFIG_FILE = `${RUN_DIR}/serf/config.json`
/** The desired gossip keys. Serf gets a copy each time it starts. */
export const KEYRING_FILE = `${RUN_DIR}/serf/keyring.json`
/** Serf's actual keyring, which it rewrites on each change. */
export const SERF_KEYRING_FILE = `${RUN_DIR}/keyring.json`
/** Exists while the whole container is stopping, as opposed to only the agent. */
export const STOPPING_FILE = `${RUN_DIR}/stopping`
/** The data behind `serfnode handlers`. */
export const HANDLERS_FILE = `${RUN_DIR}/handlers.json`
/** Contains a private directory for each handler. */
export const HANDLER_DIRS = `${RUN_DIR}/handlers`
/** The code and the private directories of the handlers of Compose projects. */
export const PROJECT_HANDLERS_DIR = `${RUN_DIR}/project-handlers`
export const S6_SERVICES_DIR = '/run/service'
/** Shared with the children, which may write to it. */
export const SHARED_DIR = '/serfnode'
export const PROJECT_FILE = '/serfnode.yml'
/** Docker client configurations with registry credentials. The first that exists is used. */
export const LOGIN_FILES = ['/run/secrets/docker_config', '/root/.docker/config.json']
/** The project's handlers in the image. */
export const HANDLERS_DIR = '/handlers'
/** The command that hosts a handler module. Like the agent, it runs without optimising compilers and with a bounded heap. */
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
/** The files that dnsmasq reads. Readable by its user. */
export const DNS_DIR = `${RUN_DIR}/dns`
/** The names of a host's services, which other nodes on its engine read. */
export const SERVICE_NAMES_FILE = `${DNS_DIR}/services/names`
/** The proxy's configuration, certificate and key. */
export const PROXY_DIR = `${RUN_DIR}/forward`
export const PROXY_CERTIFICATE_FILE = `${PROXY_DIR}/cluster.pem`
export const PROXY_UID = 60_002
/** Where the proxy passes the connections of the tunnel's TCP fallback. */
export const TUNNEL_SOCKET = `${RUN_DIR}/tunnel.sock`
/** Serves the HTTP API with full rights. Children cannot see it. */
export const CONTROL_SOCKET = `${RUN_DIR}/control.sock`
/** Stands in for the Docker socket when another node runs a command in a child. */
export const CHILDREN_ENGINE_SOCKET = `${RUN_DIR}/children.sock`
/** Serf's uid and gid. It is high so that it never matches a group on the host. */
export const SERF_UID = 60_000
/** Exists in a Docker Swarm task, and makes PID 1 wait until the agent has removed the children. */
export const SWARM_TASK_FILE = `${RUN_DIR}/task`

/** What the supervisor of a host's replicas saves. */
export const REPLICA_FILES = {
  finalStatesFile: REPLICA_EXITS_FILE,
  restartsFile: REPLICA_RESTARTS_FILE,
  hookJournalFile: HOOK_JOURNAL_FILE,
  outcomesFile: REPLICA_OUTCOMES_FILE,
}
