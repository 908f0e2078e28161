import type { Presence } from './presence.ts'
import type { Slot } from './slots.ts'
import type { Work } from './work.ts'

/** The cluster as the host `self` sees it at one moment. */
export type View = { self: string; work: Work; presence: Presence; slots: readonly Slot[] }
