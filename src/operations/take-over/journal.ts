// The journal of a take-over says how Compose's containers were before it. It is a label of a helper
// that runs and mounts their volumes, so that it outlasts a killed command, and all outlast a prune.

import * as v from 'valibot'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import { isPrunable } from '../../drivers/docker/api/volumes.ts'
import type {
  ContainerSummary,
  Docker,
  DockerNetwork,
  EndpointSettings,
} from '../../drivers/docker/client.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { removeHelper, startHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { CommandError } from '../../lib/command-error.ts'
import { stableHash } from '../../lib/hash.ts'
import { partlyChecked } from '../../lib/json-schemas.ts'
import { LABEL } from '../../runtime/labels.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { isJournal, TAKE_OVER_HELPER } from './compose-containers.ts'

const JournalEntrySchema = v.object({
  id: v.string(),
  name: v.string(),
  project: v.string(),
  service: v.string(),
  /** Of the replica that succeeds it. */
  number: v.number(),
  needs: v.array(v.string()),
  wasRunning: v.boolean(),
  restartPolicy: v.object({ Name: v.string(), MaximumRetryCount: v.optional(v.number(), 0) }),
  endpoints: v.record(v.string(), partlyChecked<EndpointSettings>(v.looseObject({}))),
  /** All that it mounts, and the anonymous ones that its successor inherits. */
  volumes: v.array(v.string()),
  ownedVolumes: v.array(v.object({ name: v.string(), target: v.string(), byImage: v.boolean() })),
})

const JournalSchema = v.object({
  containers: v.array(JournalEntrySchema),
  networks: v.array(partlyChecked<DockerNetwork>(v.looseObject({ Name: v.string() }))),
  /** The services that Serfnode had already. An undo leaves them. */
  deployed: v.array(v.string()),
})

export type JournalEntry = v.InferOutput<typeof JournalEntrySchema>
export type Journal = v.InferOutput<typeof JournalSchema>

/** A repeated command may have added a journal, which then includes the earlier one. */
export const readJournal = (
  containers: readonly ContainerSummary[],
  project: string,
): Journal | undefined => {
  const [helper] = containers
    .filter((each) => isJournal(each, project))
    .sort((a, b) => b.Created - a.Created)
  if (!helper) return undefined
  try {
    return v.parse(JournalSchema, JSON.parse(helper.Labels[LABEL.journal] ?? ''))
  } catch {
    throw new CommandError('failed', `cannot read the journal ${primaryContainerName(helper)}`, {
      hint: 'finish the take-over with the version of Serfnode that began it',
    })
  }
}

/** `image` is any image of Serfnode. */
export const writeJournal = async (
  docker: Docker,
  { project, image }: { project: string; image: string },
  journal: Journal,
): Promise<void> => {
  const used = journal.containers.flatMap(({ volumes }) => volumes)
  const held = (await docker.listVolumes()).filter(
    (volume) => used.includes(volume.Name) && isPrunable(volume),
  )
  const name = `serfnode-take-over-${project}-${stableHash(journal).slice(0, 6)}`
  const config = helperConfig({
    Image: image,
    User: '65534:65534',
    Entrypoint: ['sleep', 'infinity'],
    StopSignal: 'SIGKILL',
    Labels: {
      [LABEL.helper]: TAKE_OVER_HELPER,
      [COMPOSE_PROJECT_LABEL]: project,
      [LABEL.journal]: JSON.stringify(journal),
    },
    HostConfig: {
      NetworkMode: 'none',
      RestartPolicy: { Name: 'always' },
      SecurityOpt: ['label=disable'],
      Mounts: held.map(({ Name }) => ({
        Type: 'volume',
        Source: Name,
        Target: `/volumes/${Name}`,
        ReadOnly: true,
        VolumeOptions: { NoCopy: true },
      })),
    },
  })
  await startHelper(docker, { name, config, onConflict: async () => name, staysAfter: () => true })
}

export const removeJournal = async (docker: Docker, project: string): Promise<void> => {
  for (const each of await docker.listContainers({ all: true, labels: [LABEL.journal] }))
    if (isJournal(each, project)) await removeHelper(docker, each.Id)
}
