// What a one-off container needs from its host to be connected like a replica of its service: its
// addresses, and the containers whose namespaces it joins.

import { createHostClient } from '../../connect/api/host-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { LABEL } from '../../runtime/labels.ts'
import { namespaceOwners } from '../../spec/service/namespaces.ts'
import { type OneOff, type OneOffConnections, oneOffName } from './one-off-container.ts'
import type { TargetHost } from './target-host.ts'

/** The addresses are reserved for a minute, so call this just before the container is created. */
export const connectOneOff = async (
  target: TargetHost,
  oneOff: OneOff,
  signal: AbortSignal,
): Promise<OneOffConnections> => {
  const owners = await findOwners(target, oneOff)
  if (!oneOff.spec.networking?.attachments.length) return { owners }
  const { project, service, spec, useAliases } = oneOff
  const reservation = await createHostClient(target.docker, target.node.Id, signal).post(
    `/v1/projects/${project}/reserve`,
    {
      service,
      spec: { ...spec, files: [] },
      name: oneOffName(oneOff),
      use_aliases: useAliases,
    },
  )
  return { owners, reservation }
}

const findOwners = async (
  { docker }: TargetHost,
  { project, service, spec }: OneOff,
): Promise<Map<string, string>> => {
  const names = namespaceOwners(spec)
  const running = names.length > 0 ? await docker.listContainers({ labels: [LABEL.replica] }) : []
  return new Map(
    names.map((name) => {
      const owner = running.find(({ Labels }) => {
        const slot = parseReplicaId(Labels[LABEL.replica] ?? '')
        return slot.project === project && slot.service === name && slot.number === 1
      })
      if (owner) return [name, owner.Id]
      throw new CommandError(
        'conflict',
        `${service} joins a namespace of ${name}, which does not run`,
        {
          hint: [{ text: 'start it', command: `serfnode up ${name}` }],
        },
      )
    }),
  )
}
