export type ReportProgress = (text: string) => void

/** Prints the steps of a setup, so that the user sees where the time goes. */
export type Steps = {
  /** Runs `work` under a title, and shows what it passes to `note` as its progress. */
  step<T>(title: string, work: (note: ReportProgress) => Promise<T>): Promise<T>
  print(text: string): void
}

const HEARTBEAT_MS = 5_000

/**
 * On a terminal each step is one line that updates in place. Elsewhere it prints a line every five seconds
 * and one at its end.
 */
export const createSteps = (out: NodeJS.WriteStream = process.stdout): Steps => {
  const seconds = (since: number) => `${((performance.now() - since) / 1000).toFixed(1)} s`
  const truncate = (text: string) => text.slice(0, (out.columns ?? 100) - 1)
  const show = (text: string) => {
    if (out.isTTY) out.write(`\r\u001b[2K${truncate(text)}`)
  }
  const write = (text: string) => out.write(`${out.isTTY ? '\r\u001b[2K' : ''}${text}\n`)

  const step: Steps['step'] = async (title, work) => {
    const started = performance.now()
    let last = ''
    const line = () => `..   ${title} (${seconds(started)})${last === '' ? '' : `: ${last}`}`
    show(`..   ${title}`)
    const heartbeat = setInterval(
      () => (out.isTTY ? show(line()) : write(truncate(line()))),
      HEARTBEAT_MS,
    )
    try {
      const result = await work((text) => {
        last = text.trim()
        show(line())
      })
      write(`ok   ${title} (${seconds(started)})`)
      return result
    } catch (error) {
      write(`FAIL ${title} (${seconds(started)})`)
      throw error
    } finally {
      clearInterval(heartbeat)
    }
  }
  return { step, print: (text) => write(text) }
}
