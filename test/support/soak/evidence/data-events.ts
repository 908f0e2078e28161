// What decides whether a row may be missing. Times are in Unix ms.

export type Exit = { code: number | null; stdout: string; stderr: string }

export type HostLoss = {
  type: 'loss'
  at: number
  /** A host that is only cut off serves for a while. */
  servedUntil: number
  /** Whether its engine ran the database. */
  wasRunning: boolean
  /** That of the volume's `failover`. */
  maxLossMs?: number
}

export type DataEvent =
  | HostLoss
  /** The user was told that another host has all rows from before `at`. */
  | { type: 'copy'; at: number }
  | { type: 'promotion' }

/** What a command has confirmed or accepted. One that fails has done neither. */
export const readDataEvents = (
  [name]: readonly string[],
  { code, stderr }: Exit,
  beganAt: number,
): DataEvent[] => {
  if (code !== 0) return []
  if (name === 'promote') return [{ type: 'promotion' }]
  return name === 'move' || hasCopied(stderr) ? [{ type: 'copy', at: beganAt }] : []
}

export const hasCopied = (stderr: string): boolean => /^copied \S+ to /m.test(stderr)
