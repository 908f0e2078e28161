// Decides which replica succeeds each container of Compose, and which volumes it inherits. Pure.

import type { ContainerInspect, DockerNetwork } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { replicaKey } from '../../lib/replica-key.ts'
import { isAnonymousVolume } from '../../runtime/labels.ts'
import { type OwnedVolume, SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import { normalizeMountPath } from '../../spec/container/mount-path.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { NUMBER_LABEL, projectOf, serviceOf } from './compose-containers.ts'
import type { Journal, JournalEntry } from './journal.ts'

type JournalFacts = {
  containers: readonly ContainerInspect[]
  networks: readonly DockerNetwork[]
  specs: Specs
  deployed: string[]
  /** That of a command that was killed. It knows the containers from before they were changed. */
  earlier: Journal | undefined
}

export const planJournal = (facts: JournalFacts): Journal => {
  const { containers, networks, deployed, earlier } = facts
  const known = earlier?.containers ?? []
  const added = containers
    .filter(({ Id }) => !known.some(({ id }) => id === Id))
    .map((container) => toEntry(container, facts))
  assertOneSetOfData(added.filter(({ service }) => deployed.includes(service)))
  const isRecreated = (entry: JournalEntry): boolean =>
    !containers.some(({ Id }) => Id === entry.id) &&
    added.some((each) => replicaKey(each) === replicaKey(entry))
  const addedNetworks = networks.filter(
    ({ Name }) =>
      added.some(({ endpoints }) => Object.hasOwn(endpoints, Name)) &&
      !earlier?.networks.some((each) => each.Name === Name),
  )
  return {
    containers: [...known.filter((entry) => !isRecreated(entry)), ...added],
    networks: [...(earlier?.networks ?? []), ...addedNetworks],
    deployed: earlier?.deployed ?? deployed,
  }
}

const assertOneSetOfData = (alsoDeployed: readonly JournalEntry[]): void => {
  const entry = alsoDeployed.find(({ ownedVolumes }) => ownedVolumes.length > 0)
  if (!entry) return
  const { name, project, service } = entry
  const message = `both Serfnode and Docker Compose have ${service}, each with its own anonymous volumes`
  throw new CommandError('conflict', message, {
    hint: [
      [
        {
          text: `to go on with Serfnode's data, which gives up Compose's, on its host: docker rm -f ${name}`,
        },
      ],
      // Of two anonymous volumes, a replica inherits the one that was in use last.
      [
        {
          text: `with Compose's instead, while ${project} is down: stop its containers, and run`,
          command: `serfnode down ${service}`,
        },
        { text: `then start ${name} again, and repeat this command` },
      ],
    ],
  })
}

const toEntry = (container: ContainerInspect, facts: JournalFacts): JournalEntry => {
  const { Id, Name, Config, HostConfig, State, Mounts, NetworkSettings } = container
  const service = serviceOf(Config)
  const siblings = facts.containers.filter((other) => serviceOf(other.Config) === service)
  const spec = facts.specs[service]
  return {
    id: Id,
    name: Name.slice(1),
    project: projectOf(Config),
    service,
    number: closeGaps(numberOf(container), siblings.map(numberOf), spec?.replicas ?? 0),
    needs: (spec?.needs ?? []).map((need) => need.service),
    wasRunning: State.Running,
    restartPolicy: {
      Name: HostConfig.RestartPolicy?.Name || 'no',
      MaximumRetryCount: HostConfig.RestartPolicy?.MaximumRetryCount ?? 0,
    },
    endpoints: NetworkSettings.Networks,
    volumes: Mounts.flatMap(({ Name, Destination }) => (Destination !== SHARED_DIR && Name) || []),
    ownedVolumes: findAnonymousVolumes(container, facts.containers).filter(
      ({ name }) => !spec?.placement.volumes.includes(name),
    ),
  }
}

const numberOf = ({ Config }: ContainerInspect): number => Number(Config.Labels[NUMBER_LABEL]) || 1

/** Compose may run two replicas as 2 and 3. Ours are 1 and 2, so 3 becomes 1. */
const closeGaps = (number: number, all: readonly number[], replicas: number): number => {
  const taken = [...new Set(all)].sort((a, b) => a - b)
  const count = Math.max(taken.length, replicas)
  const free = Array.from({ length: count }, (_, i) => i + 1).filter((n) => !taken.includes(n))
  return free[taken.filter((each) => each > count).indexOf(number)] ?? number
}

/** Unlike for `findOwnedVolumes`, a mount by name counts: that is how Compose passes a volume on. */
const findAnonymousVolumes = (
  { Mounts, Config, HostConfig }: ContainerInspect,
  all: readonly ContainerInspect[],
): OwnedVolume[] => {
  const lenders = (HostConfig.VolumesFrom ?? []).map((source) => source.split(':')[0])
  const borrowed = all
    .filter(({ Id, Name }) => lenders.includes(Id) || lenders.includes(Name.slice(1)))
    .flatMap((lender) => lender.Mounts.map(({ Name }) => Name))
  const declared = Object.keys(Config.Volumes ?? {}).map(normalizeMountPath)
  return Mounts.flatMap(({ Name: name = '', Destination: target }) =>
    isAnonymousVolume(name) && !borrowed.includes(name) && target !== SHARED_DIR
      ? { name, target, byImage: declared.includes(normalizeMountPath(target)) }
      : [],
  )
}
