import type { StatusLevel, TimelineEntry } from '../history/timeline.ts'
import type { UsageMinute } from '../history/usage.ts'

// All that the browser gets. It shows every text as text.

export type ActionVerb = 'restart' | 'scale' | 'rollback' | 'drain' | 'undrain'

/** Without `host` it is on the machine that serves the page. */
export type PortLink = { label: string; host?: string | undefined; port: number }

/** Anything that has a page of its own. Other items are named by their ids. */
export type DashboardItem = {
  /** `KIND/...`. */
  id: string
  kind: 'host' | 'service' | 'replica' | 'role' | 'node' | 'child'
  name: string
  level: StatusLevel
  /** Goes on from the name: `is gone`, `has 1 of 3 ready`. */
  state: string
  reason?: string | undefined
  since?: string | undefined
  advice?: string | undefined
  /** Its trouble explains all others, so it is shown first. */
  isCause?: boolean
  /** The name of its host. */
  where?: string | undefined
  parents?: readonly string[]
  parts?: readonly string[]
  needs?: readonly string[]
  /** Of what is in trouble: all that need it, also through others. */
  affects?: readonly string[]
  names?: readonly { name: string; to: readonly string[] }[]
  facts?: readonly (readonly [label: string, text: string])[]
  /** What it wrote before it failed last. */
  lines?: readonly string[] | undefined
  ports?: readonly PortLink[]
  verbs?: readonly ActionVerb[]
  /** The version to which a rollback goes. */
  previous?: string | undefined
  /** The member that has its log and figures, and what it is called in each. */
  source?: { member: string; child?: string | undefined; usage: string } | undefined
}

/** One line of the stream: what has changed. The first one has everything. */
export type DashboardUpdate = {
  cluster: string
  /** The name of the node that is asked. */
  via: string
  mayControl: boolean
  /** Why no node answers; the items are what was known last. */
  lost?: string | undefined
  items: readonly DashboardItem[]
  gone: readonly string[]
  moments?: readonly TimelineEntry[]
}

export type ItemDetails = { minutes: readonly UsageMinute[]; ports: readonly PortLink[] }

/** `note`: no output, but a word about it. */
export type DashboardLogLine = { time: string; stream: 'stdout' | 'stderr' | 'note'; line: string }

export type DashboardAction = {
  verb: ActionVerb
  id: string
  replicas?: number
  version?: string | undefined
}

/** What will happen; `refusal`: why it cannot be done from here. */
export type ActionPreview = { steps: readonly string[]; refusal?: string | undefined }

/** The stream says something at least this often. */
export const HEARTBEAT_MS = 2_000
