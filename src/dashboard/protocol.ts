// The JSON that `serfnode open` and the browser exchange. The browser renders every string as text.

import type { StatusLevel, TimelineEntry } from '../history/timeline.ts'
import type { UsageMinute } from '../history/usage.ts'

export type ActionVerb = 'restart' | 'scale' | 'rollback' | 'drain' | 'undrain'

/** Without `host`, the port is on the machine that serves the dashboard. */
export type PortLink = {
  label: string
  host?: string | undefined
  port: number
  /** Absent for TCP. */
  protocol?: string
}

/** Anything that has its own detail page. Other items are referred to by id. */
export type DashboardItem = {
  /** `KIND/...`. */
  id: string
  kind: 'host' | 'service' | 'replica' | 'role' | 'node' | 'child'
  name: string
  level: StatusLevel
  /** A phrase that follows the name: `is unreachable`, `has 1 of 3 ready`. */
  state: string
  reason?: string | undefined
  since?: string | undefined
  /** A hint about what to do next. */
  advice?: string | undefined
  /** This item's problem explains all others, so it is shown first. */
  isCause?: boolean
  /** The name of its host. */
  where?: string | undefined
  parents?: readonly string[]
  parts?: readonly string[]
  needs?: readonly string[]
  /** For an item that is down: everything that depends on it, transitively. */
  affects?: readonly string[]
  /** For a service or role: its DNS names, each with the ids of its backends. */
  names?: readonly { name: string; to: readonly string[] }[]
  facts?: readonly (readonly [label: string, text: string])[]
  /** The log lines before its last failure. */
  lines?: readonly string[] | undefined
  ports?: readonly PortLink[]
  verbs?: readonly ActionVerb[]
  /** The version that a rollback returns to. */
  previous?: string | undefined
  /** The member that has its log and usage history, and the item's name in each. */
  source?: { member: string; child?: string | undefined; usage: string } | undefined
}

/** One line of the update stream. The first line has everything, later ones only the changes. */
export type DashboardUpdate = {
  cluster: string
  /** The name of the node that the dashboard is connected to. */
  via: string
  mayControl: boolean
  /** Why no node is reachable. The items are then the last known ones. */
  lost?: string | undefined
  items: readonly DashboardItem[]
  /** The ids of removed items. */
  gone: readonly string[]
  /** The whole timeline, if it has changed. */
  moments?: readonly TimelineEntry[]
}

export type ItemDetails = { minutes: readonly UsageMinute[]; ports: readonly PortLink[] }

/** `note` marks a remark of the dashboard about the log. */
export type DashboardLogLine = { time: string; stream: 'stdout' | 'stderr' | 'note'; line: string }

export type DashboardAction = {
  verb: ActionVerb
  id: string
  replicas?: number
  version?: string | undefined
}

/** `refusal` says why the action cannot be run from here. */
export type ActionPreview = { steps: readonly string[]; refusal?: string | undefined }

/** The update stream sends a line at least this often. */
export const HEARTBEAT_MS = 2_000
