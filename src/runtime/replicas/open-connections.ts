// Counts the open connections of containers. The router misses those that come straight from outside,
// so a helper in the host's process namespace reads the containers' socket tables.
import type { Docker } from '../../drivers/docker/client.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { startAttachedHelper } from '../attached-helper.ts'

const TIMEOUT_MS = 5_000

/** Returns a function from process ids to counts. A count is undefined if its process is gone. */
export const createOpenConnectionCounter = (docker: Docker, image: string, signal: AbortSignal) => {
  const inTurn = createSerialQueue()
  const start = async () => {
    const command = ['/usr/lib/serfnode/count-connections']
    const spec = { purpose: 'connections', image, command, host: { PidMode: 'host' } }
    const { output, ...helper } = await startAttachedHelper(docker, spec, signal)
    return { ...helper, chunks: output[Symbol.asyncIterator]() }
  }
  let running: Awaited<ReturnType<typeof start>> | undefined

  const count = async (pids: readonly number[]): Promise<(number | undefined)[]> => {
    const helper = running ?? (await start())
    running = undefined
    const timer = setTimeout(helper.close, TIMEOUT_MS)
    try {
      helper.input.write(`${pids.join(' ')}\n`)
      let line = ''
      while (!line.endsWith('\n')) {
        const { done, value } = await helper.chunks.next()
        // It has exited because it was unused, and the next call starts another.
        if (done) return []
        line += value
      }
      running = helper
      return line
        .trim()
        .split(' ')
        .map((word) => (word === '-' ? undefined : Number(word)))
    } finally {
      clearTimeout(timer)
      if (!running) await helper.close()
    }
  }
  return (pids: readonly number[]) => inTurn(() => count(pids))
}
