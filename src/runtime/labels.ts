/** The labels by which what is ours is known: the image, and every container that we create. */
export const LABEL = {
  /** The image's version; whatever is made of the image inherits it. */
  image: 'io.serfnode.image',
  /** A container that is there for a moment, and what for: neither node nor child. */
  helper: 'io.serfnode.helper',
  /** On a helper that removes what the node of this id leaves, once that is gone. */
  after: 'io.serfnode.after',
  cluster: 'io.serfnode.cluster',
  /** The node's human name. */
  node: 'io.serfnode.node',
  /** The name of the node's container. */
  nodeContainer: 'io.serfnode.node-container',
  child: 'io.serfnode.child',
  /** On a replica of a service, where a child has `child` and `owner`: `project/service/number`. */
  replica: 'io.serfnode.replica',
  /** Id of the node's container. */
  owner: 'io.serfnode.owner',
  /** The task of Docker Swarm that the node is. */
  task: 'io.serfnode.task',
  /** Hash of what was asked for. */
  spec: 'io.serfnode.spec',
  /** Id of the image that a child's container was made of, as the engine told it then. */
  madeOf: 'io.serfnode.made-of',
  /** On a node that `serfnode deploy` put there: hash of what was asked for. */
  deployed: 'io.serfnode.deployed',
  /** Anonymous volumes of the node or of siblings that are mounted too: whoever removes tries these. */
  volumes: 'io.serfnode.volumes',
  /** Anonymous volumes that an earlier container of the same child, or node, has had. */
  inherited: 'io.serfnode.inherited',
  /** On the note that a role was founded here: how far that has come. */
  founded: 'io.serfnode.founded',
  role: 'io.serfnode.role',
  /** On the note about a volume that a child has left: the volume. */
  left: 'io.serfnode.left',
  /** On such a note: where the volume was mounted. */
  target: 'io.serfnode.target',
  /** On such a note: there when the child's image asked for the volume. */
  byImage: 'io.serfnode.by-image',
  /** On such a note: Unix ms at which the volume was last in use. */
  usedAt: 'io.serfnode.used-at',
} as const

/** By what a child, or a replica, is known to whoever runs it; undefined: it is neither. */
export const getTaskId = (labels: Readonly<Record<string, string>>): string | undefined =>
  labels[LABEL.child] ?? labels[LABEL.replica]

/** The engine's names for anonymous volumes. */
export const isAnonymousVolume = (name: string): boolean => /^[0-9a-f]{64}$/.test(name)

/** The anonymous volumes that a child's container has from others. */
export const borrowedVolumes = (labels: Record<string, string>): string[] =>
  volumesIn(labels[LABEL.volumes])

/** The anonymous volumes that an earlier container of the same child has had. */
export const inheritedVolumes = (labels: Record<string, string>): string[] =>
  volumesIn(labels[LABEL.inherited])

const volumesIn = (text = ''): string[] => text.split(',').filter(isAnonymousVolume)
