import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { createInterface } from 'node:readline'

/** Writes `script` to the stdin of a running shell, and resolves to its exit code. */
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
    // A shell that exits early does not read the whole script; its exit code tells why.
    child.stdin.on('error', () => {})
    child.stdin.end(script)
  })
