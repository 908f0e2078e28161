// `host reboot` keeps its progress in labels of the hosts. The repeated command continues from them,
// and the hosts hold back alerts by them.

type Labels = Readonly<Record<string, string>>

const PREFIX = 'io.serfnode.reboot.'
const STOPPED_PREFIX = `${PREFIX}stopped.`

export const REBOOT_LABELS = {
  /** The id of the boot that is to end. It is set for as long as the host is out of service. */
  boot: `${PREFIX}boot`,
  /** Set if the command has drained the host, and not a user. */
  drained: `${PREFIX}drained`,
  /** The time until which no alert is sent. */
  until: `${PREFIX}until`,
  /** When the host was back. It is removed when all hosts are. */
  done: `${PREFIX}done`,
} as const

/** Twice the longest `--timeout`. A time further ahead comes from a wrong clock, and silences nothing. */
const MAX_QUIET_MS = 7_200_000
/** After this time, a host of an abandoned command is due again. */
const DONE_TTL_MS = 24 * 3_600_000

export const isRebootLabel = (key: string): boolean => key.startsWith(PREFIX)

/** The label for a replica such as `shop/db.1` that the command stops, and has to start again. */
export const stoppedLabel = (replica: string): string => `${STOPPED_PREFIX}${replica}`

export const listStoppedForReboot = (labels: Labels): string[] =>
  Object.keys(labels).flatMap((key) =>
    key.startsWith(STOPPED_PREFIX) ? key.slice(STOPPED_PREFIX.length) : [],
  )

export const isRebootBegun = (labels: Labels): boolean => REBOOT_LABELS.boot in labels

export const isRebootDone = (labels: Labels, unixMs: number): boolean =>
  unixMs - Date.parse(labels[REBOOT_LABELS.done] ?? '') < DONE_TTL_MS

/** For how long the reboot holds back alerts. 0 without one. */
export const remainingRebootMs = (labels: Labels | undefined, unixMs: number): number => {
  const remainingMs = Date.parse(labels?.[REBOOT_LABELS.until] ?? '') - unixMs
  return remainingMs > 0 && remainingMs <= MAX_QUIET_MS ? remainingMs : 0
}

/** The host has not come back, or no command has put it back into service. */
export const isRebootOverdue = (labels: Labels, unixMs: number): boolean =>
  isRebootBegun(labels) && remainingRebootMs(labels, unixMs) === 0
