import type { ContainerSummary } from '../drivers/docker/container-types.ts'

/** The name of the container that `up` starts, and of the volume with its state. */
export const HOST_NODE = 'serfnode-host'

/** The labels by which Serfnode recognizes its image, containers and marker volumes. */
export const LABEL = {
  /** The version of the node image. Everything that is built or run from the image inherits it. */
  image: 'io.serfnode.image',
  /** Marks a helper container, which is neither node nor child. The value is its purpose. */
  helper: 'io.serfnode.helper',
  /** On the helper that cleans up after a `--rm` node: the id of that node. */
  after: 'io.serfnode.after',
  cluster: 'io.serfnode.cluster',
  /** The node's display name. */
  node: 'io.serfnode.node',
  /** The name of the node's container. */
  nodeContainer: 'io.serfnode.node-container',
  child: 'io.serfnode.child',
  /**
   * On a replica, in place of `child` and `owner`: its id, which begins with
   * `project/service/number`.
   */
  replica: 'io.serfnode.replica',
  /** On a container of `compose run`, in place of `replica`: `project/service`. */
  oneOff: 'io.serfnode.one-off',
  /** On a one-off container on Compose networks: the id under which its host has its addresses. */
  reservation: 'io.serfnode.reservation',
  /** The id of the node's container. */
  owner: 'io.serfnode.owner',
  /** The id of the Swarm task, if the node is one. */
  task: 'io.serfnode.task',
  /** The hash of the container's desired configuration. */
  spec: 'io.serfnode.spec',
  /** The id of the image at the time when the container was created. */
  madeOf: 'io.serfnode.made-of',
  /** On a recipe's image: the hash of its inputs, the engine that built it, and its `PACKAGES_AS_OF`. */
  recipeInputs: 'io.serfnode.recipe.inputs',
  recipeBuilder: 'io.serfnode.recipe.builder',
  recipePackages: 'io.serfnode.recipe.packages',
  /** On a node created by `serfnode deploy`: the hash of its configuration. */
  deployed: 'io.serfnode.deployed',
  /** On such a node after `serfnode upgrade`: the fingerprints of the image in that hash, and of its own. */
  upgradedFrom: 'io.serfnode.upgraded-from',
  upgradedTo: 'io.serfnode.upgraded-to',
  /** Marks a node that `up` started, so that `up` may upgrade it and `down` may remove it. */
  byUp: 'io.serfnode.by-up',
  /**
   * Anonymous volumes borrowed from the node or from siblings. Removing the container tries them
   * too.
   */
  volumes: 'io.serfnode.volumes',
  /** Anonymous volumes inherited from an earlier container of the same task or node. */
  inherited: 'io.serfnode.inherited',
  /** On a container with mounted configs or secrets: the name of the volume that holds them. */
  files: 'io.serfnode.files',
  /** The ids of the replicas' containers whose namespaces this container joins. */
  joins: 'io.serfnode.joins',
  /** On a replica: its lifecycle hooks, as JSON. */
  hooks: 'io.serfnode.hooks',
  /** On the container of a `pre_start` hook: the id of the replica's container. */
  initOf: 'io.serfnode.init-of',
  /** On such a container: the position of its hook in `pre_start`. */
  hookIndex: 'io.serfnode.hook-index',
  /** On a container of a service: the addresses that its host has leased to it. */
  addresses: 'io.serfnode.addresses',
  /** On a Compose network that Serfnode has created: the hash of its configuration. */
  network: 'io.serfnode.network',
  /** On a port forwarder: its service and ports, as JSON. */
  ports: 'io.serfnode.ports',
  /** On a founding marker: how far the founding of the role has come. */
  founded: 'io.serfnode.founded',
  role: 'io.serfnode.role',
  /** On a volume that the engine has created in place of one that had to exist. */
  substitute: 'io.serfnode.substitute',
  /** On a copy of a volume: the labels of that volume, as JSON. */
  copyOf: 'io.serfnode.copy-of',
  /** On a volume that has got its data from a copy: the id of that handover. */
  handover: 'io.serfnode.handover',
  /** On an anchor: the name of its volume. */
  anchorOf: 'io.serfnode.anchor-of',
  /** On an anchor: the `project/service` for which it was created. */
  anchorFor: 'io.serfnode.anchor-for',
  /** On the helper of a take-over from Compose: how its containers were before, as JSON. */
  journal: 'io.serfnode.journal',
  /** On the marker of a leftover volume: the name of that volume. */
  left: 'io.serfnode.left',
  /** On such a marker: where the volume was mounted. */
  target: 'io.serfnode.target',
  /** On such a marker: present if the image declared the volume. */
  byImage: 'io.serfnode.by-image',
  /** On such a marker: when the volume was last in use, in Unix ms. */
  usedAt: 'io.serfnode.used-at',
} as const

/** The label that Docker Swarm puts on the container of a task. */
export const SWARM_TASK_LABEL = 'com.docker.swarm.task.id'

/** The name is deterministic, so that a repeated create cannot produce a second container. */
export const childContainerName = (child: string, nodeContainer: string): string =>
  `${child}_app_${nodeContainer}`

/**
 * The id of the task that a container belongs to. Undefined if it is neither a child nor a replica.
 */
export const getTaskId = (labels: Readonly<Record<string, string>>): string | undefined =>
  labels[LABEL.child] ?? labels[LABEL.replica]

/** Whether a container of our image is a node, and not a child, replica, one-off or helper. */
export const isNodeContainer = (labels: Readonly<Record<string, string>>): boolean =>
  getTaskId(labels) === undefined &&
  labels[LABEL.oneOff] === undefined &&
  labels[LABEL.helper] === undefined

/** The engine names anonymous volumes with 64 hex digits. */
export const isAnonymousVolume = (name: string): boolean => /^[0-9a-f]{64}$/.test(name)

/** The anonymous volumes that a container has borrowed from its node or its siblings. */
export const borrowedVolumes = (labels: Record<string, string>): string[] =>
  parseVolumeList(labels[LABEL.volumes])

/** The anonymous volumes that a container has inherited from an earlier one of the same task. */
export const inheritedVolumes = (labels: Record<string, string>): string[] =>
  parseVolumeList(labels[LABEL.inherited])

/** The ids of the containers whose namespaces a container joins. */
export const joinedContainers = (labels: Readonly<Record<string, string>> = {}): string[] =>
  labels[LABEL.joins]?.split(',').filter(Boolean) ?? []

const parseVolumeList = (text = ''): string[] => text.split(',').filter(isAnonymousVolume)

/** Swarm never restarts such a container: it replaces it with a new task. */
export const isSwarmTask = (labels: Readonly<Record<string, string>>): boolean =>
  labels[SWARM_TASK_LABEL] !== undefined

const SWARM_TASK_NAME_LABEL = 'com.docker.swarm.task.name'

/**
 * The slot of a Swarm task, which its successor shares: `web.3`, or the service and host for a
 * global service. Undefined for a container that is not a Swarm task.
 */
export const swarmTaskSlot = (labels: Readonly<Record<string, string>>): string | undefined => {
  const { [SWARM_TASK_LABEL]: id, [SWARM_TASK_NAME_LABEL]: name } = labels
  return id && name?.endsWith(`.${id}`) ? name.slice(0, -id.length - 1) : undefined
}

/** Swarm keeps the containers of some finished tasks for their logs. */
export const isFinishedSwarmTask = ({
  Labels,
  State,
}: Pick<ContainerSummary, 'Labels' | 'State'>): boolean =>
  isSwarmTask(Labels) && (State === 'exited' || State === 'dead')
