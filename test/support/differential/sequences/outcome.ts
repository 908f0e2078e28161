// Describes what a command has done in terms that are the same for both tools. Pure.
import type { ContainerInspect } from '../../../../src/drivers/docker/client.ts'
import { isAnonymousVolume } from '../../../../src/runtime/labels.ts'
import { SHARED_DIR } from '../../../../src/runtime/volumes/owned-volumes.ts'
import type { Outcome } from './sequence.ts'

/**
 * The lines that containers have printed, which have an `@`, and the reports of their exits. They are
 * sorted, since containers run side by side. An indented line is a quotation in an error message.
 */
export const describeOutput = (text: string): string | undefined =>
  text
    .replaceAll('\u001b[K', '')
    .split(/[\r\n]+/)
    .filter((line) => /^(?! ).*@|^\S+ exited with code/.test(line))
    .map((line) => line.replace(/ +\|/, ' |').replace(/\d{4}-\S+Z/, 'TIME'))
    .sort()
    .join(', ') || undefined

const anonymousVolumes = ({ Mounts }: ContainerInspect): string[] =>
  Mounts.flatMap(({ Name = '', Destination }) =>
    isAnonymousVolume(Name) && Destination !== SHARED_DIR ? Name : [],
  )

/** Such as `new v2 running`. The version is the label `version`, of the service or its image. */
const describeContainer = (
  container: ContainerInspect,
  before: readonly ContainerInspect[],
): string => {
  const { Id, State, Config } = container
  const old = before.find((other) => other.Id === Id)
  const change = old?.State.StartedAt === State.StartedAt ? 'kept' : 'started'
  const oldVolumes = before.flatMap(anonymousVolumes)
  return [
    old ? change : 'new',
    `v${Config.Labels['version'] ?? 1}`,
    State.Status === 'exited' ? `exited ${State.ExitCode}` : State.Status,
    ...anonymousVolumes(container).map((name) =>
      oldVolumes.includes(name) ? 'with its volume' : 'with a new volume',
    ),
  ].join(' ')
}

/** Replicas are `web-1`. All one-off containers of a service are `web-run`. */
const fieldOf = ({ Config: { Labels } }: ContainerInspect): string => {
  const label = (name: string) => Labels[`com.docker.compose.${name}`]
  return `${label('service')}-${label('oneoff') === 'True' ? 'run' : label('container-number')}`
}

export const describeContainers = (
  containers: readonly ContainerInspect[],
  before: readonly ContainerInspect[],
): Outcome =>
  Object.fromEntries(
    containers.map(fieldOf).map((field) => [
      field,
      containers
        .filter((container) => fieldOf(container) === field)
        .map((container) => describeContainer(container, before))
        .sort()
        .join(', '),
    ]),
  )
