// Compose's progress events. Programs such as Ansible take a `Working` event for a change.

import type { Screen } from './screen.ts'

const TEXTS = {
  build: { Working: 'Building', Done: 'Built' },
  create: { Working: 'Creating', Done: 'Created' },
  kill: { Working: 'Killing', Done: 'Killed' },
  pause: { Working: 'Pausing', Done: 'Paused' },
  pull: { Working: 'Pulling', Done: 'Pulled' },
  push: { Working: 'Pushing', Done: 'Pushed' },
  recreate: { Working: 'Recreate', Done: 'Recreated' },
  remove: { Working: 'Removing', Done: 'Removed' },
  restart: { Working: 'Restarting', Done: 'Started' },
  start: { Working: 'Starting', Done: 'Started' },
  stop: { Working: 'Stopping', Done: 'Stopped' },
  unpause: { Working: 'Unpausing', Done: 'Unpaused' },
}

export type ResourceAction = keyof typeof TEXTS

export type ResourceChange = {
  kind: 'Container' | 'Image' | 'Network' | 'Service' | 'Volume'
  name: string
  action: ResourceAction
}

type EventStatus = 'Working' | 'Done'

const STATUSES: readonly EventStatus[] = ['Working', 'Done']

const toEvent = ({ kind, name, action }: ResourceChange, status: EventStatus) => ({
  id: `${kind} ${name}`,
  status,
  text: TEXTS[action][status],
})

/** Prints nothing without `--progress json`. */
export const recordChange = (err: Screen, change: ResourceChange, statuses = STATUSES): void => {
  for (const status of statuses) err.record?.(toEvent(change, status))
}

/** Records the start of `work`, and its end if it succeeds. */
export const recordWork = async (
  err: Screen,
  change: ResourceChange,
  work: () => Promise<unknown>,
): Promise<void> => {
  recordChange(err, change, ['Working'])
  await work()
  recordChange(err, change, ['Done'])
}

export const recordPlannedChange = (err: Screen, change: ResourceChange): void => {
  for (const status of STATUSES) err.record?.({ 'dry-run': true, ...toEvent(change, status) })
}

/** Like `recordChange`, and without JSON a line such as `Container shop-web-1 Stopped`. */
export const reportChange = (err: Screen, change: ResourceChange, statuses = STATUSES): void => {
  const { id, text } = toEvent(change, 'Done')
  if (err.record) recordChange(err, change, statuses)
  else if (!err.hidesProgress) err.line(` ${id} ${text}`)
}
