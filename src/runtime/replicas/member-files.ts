// Tells a member of a service who it is. What may change is in a file, since a variable is fixed when
// the container is created: a member that was wiped and restarted would still believe that it is founding.

import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { withMemberVolumes } from '../../spec/service/members.ts'
import type { RuntimeDocker } from '../docker.ts'
import { updateContainerFiles } from '../files/container-files.ts'
import type { HostAssignments } from './assignments.ts'
import type { DesiredReplicas } from './pass-types.ts'
import { replicaName } from './replica-container.ts'
import type { Replica } from './rollout.ts'

/** Gives a member its own volumes, and its name and number as variables. */
export const asMember = (body: ContainerCreate, replica: Replica): ContainerCreate => {
  const { number, spec } = replica
  if (!spec.members) return body
  return {
    ...body,
    Env: [...(body.Env ?? []), ...describeIdentity(replica)],
    HostConfig: withMemberVolumes(body.HostConfig ?? {}, spec, number),
  }
}

const describeIdentity = (replica: Replica): string[] => [
  `SERFNODE_MEMBER=${replicaName(replica)}`,
  `SERFNODE_MEMBER_NUMBER=${replica.number}`,
]

/** The names of projects and services need no quoting in a shell. */
const describeMember = (replica: Replica, assignments: HostAssignments): string => {
  const { project, service, spec } = replica
  const names = Array.from({ length: spec.replicas }, (_, index) =>
    replicaName({ ...replica, number: index + 1 }),
  )
  const lines = [
    ...describeIdentity(replica),
    `SERFNODE_MEMBERS="${names.join(' ')}"`,
    `SERFNODE_FOUNDING=${assignments[project]?.services[service]?.isFounding === true}`,
  ]
  return `${lines.join('\n')}\n`
}

const toFile = (content: string): FileToWrite => ({
  name: 'etc/serfnode/member',
  content,
  mode: 0o644,
})

export const createMemberFiles = ({ docker, log }: { docker: RuntimeDocker; log: Logger }) => {
  /** By replica id: the content that its container has got last. */
  const written = new Map<string, string>()
  let current: HostAssignments = {}
  return {
    onAssigned: (assignments: HostAssignments): void => {
      current = assignments
    },
    /** For a container that is about to be created or started. */
    filesOf: (replica: Replica): FileToWrite[] => {
      if (!replica.spec.members) return []
      const content = describeMember(replica, current)
      written.set(replica.id, content)
      return [toFile(content)]
    },
    /** Rewrites the files that are out of date. One that fails is tried again in the next pass. */
    refresh: async ({ replicas, containers }: DesiredReplicas): Promise<void> => {
      for (const id of written.keys()) if (!replicas.has(id)) written.delete(id)
      for (const { id, taskId, status } of containers) {
        const replica = replicas.get(taskId)
        if (!replica?.spec.members || status !== 'running') continue
        const content = describeMember(replica, current)
        if (written.get(taskId) === content) continue
        await updateContainerFiles(docker, id, [toFile(content)]).then(
          () => written.set(taskId, content),
          (error: unknown) =>
            log.warn({ replica: taskId, error: describeError(error) }, 'has an old member file'),
        )
      }
    },
  }
}
