import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { createInterface } from 'node:readline'

/** Hands `script` to a shell that was started for it; resolves to its exit code. */
export const runScript = (
  child: ChildProcessWithoutNullStreams,
  script: string,
  { onLine, signal }: { onLine: (line: string) => void; signal?: AbortSignal | undefined },
): Promise<number> =>
  new Promise((resolve, reject) => {
    const stop = () => child.kill()
    signal?.addEventListener('abort', stop, { once: true })
    for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', onLine)
    child.on('error', reject)
    child.on('close', (code) => {
      signal?.removeEventListener('abort', stop)
      if (signal?.aborted) reject(signal.reason)
      else resolve(code ?? 1)
    })
    // One that ends early has not read it all; its exit code says how it went.
    child.stdin.on('error', () => {})
    child.stdin.end(script)
  })
