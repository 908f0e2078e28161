export type WaitOptions = { wait?: boolean; waitTimeout?: number }

/** On the clock of `performance.now()`. As in Compose, a timeout of 0 is none. */
export const toDeadline = ({ waitTimeout }: WaitOptions): number | undefined =>
  waitTimeout ? performance.now() + waitTimeout * 1000 : undefined
