// Recognizes the containers that Docker Compose has created. Pure.

import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'

type Labelled = Pick<ContainerSummary, 'Labels'>

export const NUMBER_LABEL = 'com.docker.compose.container-number'
export const TAKE_OVER_HELPER = 'take-over'

/** The project's label is not enough: any container of an image that Compose has built has it. */
const COMPOSE_LABELS = ['com.docker.compose.config-hash', NUMBER_LABEL]
const OWN_LABELS = [LABEL.replica, LABEL.oneOff, LABEL.helper, LABEL.child]

export const projectOf = ({ Labels }: Labelled): string => Labels[COMPOSE_PROJECT_LABEL] ?? ''

export const serviceOf = ({ Labels }: Labelled): string =>
  Labels['com.docker.compose.service'] ?? ''

export const isOneOff = ({ Labels }: Labelled): boolean =>
  Labels['com.docker.compose.oneoff'] === 'True'

export const isComposeContainer = (container: Labelled, project = projectOf(container)): boolean =>
  projectOf(container) === project &&
  COMPOSE_LABELS.some((label) => label in container.Labels) &&
  !OWN_LABELS.some((label) => label in container.Labels)

/** See `journal.ts`. */
export const isJournal = (container: Labelled, project = projectOf(container)): boolean =>
  projectOf(container) === project && container.Labels[LABEL.helper] === TAKE_OVER_HELPER

/**
 * The containers that make a project Compose's. Stopped ones count, because they have its anonymous
 * volumes, unless they are only left over: one-offs, and those of services that are not `enabled`.
 */
export const findComposeContainers = (
  containers: readonly ContainerSummary[],
  project: string,
  enabled?: readonly string[],
): ContainerSummary[] =>
  containers.filter(
    (each) =>
      isComposeContainer(each, project) &&
      (isAttached(each) || (!isOneOff(each) && (enabled?.includes(serviceOf(each)) ?? true))),
  )

export const runByComposeError = (project: string): CommandError =>
  new CommandError('conflict', `project ${project} is run by Docker Compose`, {
    hint: [
      [{ text: 'to move it to Serfnode with all its volumes', command: 'serfnode up --take-over' }],
      [
        {
          text: 'do not remove its containers first: that would leave their anonymous volumes behind',
        },
      ],
    ],
  })

export const unfinishedError = (project: string): CommandError =>
  new CommandError('conflict', `the take-over of ${project} from Docker Compose has not finished`, {
    hint: [{ text: 'to finish it', command: 'serfnode up --take-over' }],
  })
