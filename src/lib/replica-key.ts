// The keys by which all hosts know services and replicas. Records and labels contain them.
//
//   service key   shop/web
//   replica key   shop/web/2
//   replica id    shop/web/2, or shop/web/2/VERSION for one that starts beside its predecessor

export type ReplicaSlot = { project: string; service: string; number: number }

export const toServiceKey = (project: string, service: string): string => `${project}/${service}`

export const serviceKeyOf = ({ project, name }: { project: string; name: string }): string =>
  toServiceKey(project, name)

export const toReplicaKey = (serviceKey: string, number: number): string =>
  `${serviceKey}/${number}`

export const replicaKey = ({ project, service, number }: ReplicaSlot): string =>
  toReplicaKey(toServiceKey(project, service), number)

/** Takes any key that starts with a service key. */
export const splitServiceKey = (key: string): [project: string, name: string] => {
  const [project = '', name = ''] = key.split('/')
  return [project, name]
}

export const parseReplicaId = (id: string): ReplicaSlot => {
  const [project = '', service = '', number] = id.split('/')
  return { project, service, number: Number(number) }
}

export const replicaKeyOfId = (id: string): string => id.split('/', 3).join('/')

/** The id of a replica that is updated in place has none. */
export const replicaVersion = (id: string): string | undefined => id.split('/')[3]

/** `shop/web/2` gives `shop/web`. */
export const replicaService = (key: string): string => key.slice(0, key.lastIndexOf('/'))

export const projectOfKey = (key: string): string => splitServiceKey(key)[0]

export const isInProject = (key: string, project: string): boolean => key.startsWith(`${project}/`)

/** The key of the service `name` in the same project as `serviceKey`. */
export const siblingServiceKey = (serviceKey: string, name: string): string =>
  toServiceKey(projectOfKey(serviceKey), name)

/** The service name of the container that publishes a legacy project's ports. No real service has it. */
export const PORT_PUBLISHER = ''

/** Among the names of projects, it stands for the children of node images. */
export const NODES = 'nodes'
