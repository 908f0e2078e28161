/**
 * A host with this label is having its node replaced, and is waited for until the time in the value.
 * It is a label because the node of any version can set one.
 */
export const UPGRADE_LABEL = 'io.serfnode.upgrading-until'
export const UPGRADE_GRACE_MS = 300_000

/** 0 without the label. A time far ahead comes from a wrong clock, and must not prevent failovers. */
export const remainingUpgradeMs = (
  labels: Readonly<Record<string, string>> | undefined,
  unixMs: number,
): number => {
  const remainingMs = Date.parse(labels?.[UPGRADE_LABEL] ?? '') - unixMs
  return remainingMs > 0 && remainingMs <= 2 * UPGRADE_GRACE_MS ? remainingMs : 0
}
