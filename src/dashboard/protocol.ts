// The JSON that `serfnode open` and the browser exchange. The browser renders every string as text.

import type { StatusLevel, TimelineEntry } from '../history/timeline.ts'
import type { UsageMinute } from '../history/usage.ts'
import type { NextStep } from '../lib/steps.ts'

export const VERB_LABELS = {
  restart: 'Restart',
  scale: 'Scale',
  rollback: 'Roll back',
  drain: 'Drain',
  undrain: 'Undrain',
}

export type ActionVerb = keyof typeof VERB_LABELS

export const MAX_REPLICAS = 1_000

/** `down`: it has failed, and `text` says why. */
export type ActionOutcome = { id: number; title: string; level: StatusLevel; text: string }

/** Without `host`, the port is on the machine that serves the dashboard. */
export type PortLink = {
  label: string
  host?: string | undefined
  port: number
  /** Absent for TCP. */
  protocol?: string
}

/** `details` names its hosts and its certificate. */
export type DashboardUrl = { url: string; isLink: boolean; level: StatusLevel; details: string }

// The scheduler's own types depend on Node.js, so these list the fields that the browser shows.
export type DashboardRun = {
  id: string
  host: string
  state: string
  manual: boolean
  started: string
  skipped_since?: string | undefined
  duration_ms?: number | undefined
  exit_code?: number | undefined
  reason?: string | undefined
  output?: readonly string[] | undefined
}

export type DashboardAutoscaler = Record<'min' | 'max' | 'target' | 'replicas', number> & {
  metric: string
  hold?: string | undefined
  steps: readonly { time: string; from: number; to: number; reason: string }[]
}

export type DashboardRelease = {
  steps?: readonly NextStep[] | undefined
  project: string
  service: string
  id: string
  number: number
  time?: string
  host?: string
  user?: string
  image: { name: string }
  changes?: readonly string[]
  git?: { commit: string; dirty: boolean }
  deploy?: number
  rollback_to?: number
  outcome: string
  reason?: string
  is_current: boolean
}

export type DashboardAlerts = {
  alerts: readonly {
    id: string
    summary: string
    severity: string
    state: string
    project?: string
    sent?: string
    /** Why an open alert is not sent. */
    unsent?: string
  }[]
  receivers: readonly { name: string; projects: readonly string[]; error?: string }[]
}

/** What one host's death would stop. */
export type DashboardRisks = {
  headline: string
  causes: readonly {
    title: string
    reason: string
    steps: readonly NextStep[]
    isAfterLoss: boolean
  }[]
}

/** `fraction` is the share that is in use, from 0 to 1. */
export type Gauge = { label: string; fraction: number; text: string }

export const isFull = ({ fraction }: Gauge): boolean => fraction >= 0.9

/** A cause with its symptoms, as the summary shows it. */
export type DashboardProblem = Pick<
  DashboardItem,
  'id' | 'level' | 'reason' | 'since' | 'steps' | 'affects'
> & {
  title: string
  /** The id of the item that it is about. */
  item?: string | undefined
  /** Whether standby copies take over by themselves. `at` completes the sentence. */
  takeovers?: readonly { text: string; at?: string | undefined }[] | undefined
  /** The reasons of its symptoms, each after the name of its subject. */
  symptoms?: readonly string[]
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
  steps?: readonly NextStep[] | undefined
  /** This item's problem explains all others, so it is shown first. */
  isCause?: boolean
  /** The id of the diagnosed fault that its state describes. */
  fault?: string
  /** A service without a working replica that is only a warning, such as a stopped one. */
  isUnavailable?: boolean
  /** It works, and has a warning only because something that it needs does not. */
  lacksDependency?: boolean
  address?: string | undefined
  gauges?: readonly Gauge[] | undefined
  /** For a host: why it is overloaded. */
  overload?: string | undefined
  restarts?: number | undefined
  job?:
    | {
        schedule: string
        next_run?: string | undefined
        runs: readonly DashboardRun[]
        backup?: { last_good?: string | undefined }
      }
    | undefined
  /** The latest standby copy of a service's volumes. */
  standby?: { host: string; taken: string } | undefined
  autoscaler?: DashboardAutoscaler | undefined
  /** The replicated volume whose copies a service keeps. */
  volume?: string | undefined
  /** What to do about `facts`. */
  factSteps?: readonly NextStep[] | undefined
  /** The newest comes first. */
  releases?: readonly DashboardRelease[] | undefined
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
  urls?: readonly DashboardUrl[] | undefined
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
  /** All problems, if any has changed. The first is the headline. */
  problems?: readonly DashboardProblem[]
  /** How much is down: `2 of 5 services down`. */
  counts?: readonly string[]
  /** How a command begins that is to act on this cluster: `serfnode -c shop`. */
  commandPrefix?: string | undefined
  /** The same for a command after the loss of a host. Absent if that may be the one that it names. */
  prefixAfterLoss?: string | undefined
  alerts?: DashboardAlerts | undefined
  risks?: DashboardRisks | undefined
  /** The latest comes first. */
  outcomes?: readonly ActionOutcome[]
}

export type ItemDetails = {
  minutes: readonly UsageMinute[]
  ports: readonly PortLink[]
  /** Present if CPU and memory are those of a whole machine. */
  capacity?: { cpu: number; memory: number }
}

/** `note` marks a remark of the dashboard about the log. `replica` is set in a merged log. */
export type DashboardLogLine = {
  time: string
  stream: 'stdout' | 'stderr' | 'note'
  line: string
  replica?: string | undefined
}

export type DashboardPreviousLogs = {
  containers: readonly { id: string; label: string; ended?: string | undefined }[]
  /** The id of the container that `lines` are from. */
  shown: string | undefined
  lines: readonly DashboardLogLine[]
  /** Which hosts or lines are missing. */
  notes: readonly string[]
}

export type DashboardBackups = {
  /** Absent if it cannot be read. */
  repository?:
    | {
        /** The time of the oldest backup that has everything. */
        oldest: string | undefined
        rehearsal: { time: string; has_failed: boolean } | undefined
        /** The newest comes first. */
        backups: readonly { id: string; time: string; isFaulty: boolean; details: string }[]
      }
    | undefined
  /** In these, a database can return to any time. */
  windows: readonly { service: string; from: string; until: string }[]
  errors: readonly string[]
}

/** Compares as text, which keeps the nanoseconds of Docker's timestamps. */
export const byTime = (a: { time: string }, b: { time: string }): number =>
  Number(a.time > b.time) - Number(a.time < b.time)

export type DashboardAction = {
  verb: ActionVerb
  id: string
  replicas?: number
  version?: string | undefined
}

/** `refusal` says why the action cannot be run from here. */
export type ActionPreview = {
  steps: readonly string[]
  advice?: readonly NextStep[] | undefined
  refusal?: string | undefined
}

/** The update stream sends a line at least this often. */
export const HEARTBEAT_MS = 2_000
