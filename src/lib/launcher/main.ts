// Becomes `agent.cjs` and `cli.cjs`, and runs the bundle beside it with V8's code cache. Parsing a
// bundle takes longer than the start of Node.js. Node's own compile cache needs version 22.
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { Script } from 'node:vm'

const bundlePath = __filename.replace(/\.cjs$/, '.bundle.cjs')
const cachePath = __filename.replace(/\.cjs$/, '.cache')
/** A function expression in ASCII, after a line with its hash. */
const source = readFileSync(bundlePath, 'latin1')
/** V8 checks its own version and flags, but of the source only the length. */
const stamp = Buffer.from(source.slice(0, source.indexOf('\n')))

const readCache = (): Buffer | undefined => {
  try {
    const bytes = readFileSync(cachePath)
    return bytes.subarray(-stamp.length).equals(stamp)
      ? bytes.subarray(0, -stamp.length)
      : undefined
  } catch {
    // This is the first run.
    return undefined
  }
}

const script = new Script(source, { filename: bundlePath, cachedData: readCache() })

const writeCache = (): void => {
  const temporary = `${cachePath}.${process.pid}`
  try {
    // First find out whether the folder can be written.
    writeFileSync(temporary, '')
    writeFileSync(temporary, Buffer.concat([script.createCachedData(), stamp]), { flush: true })
    renameSync(temporary, cachePath)
  } catch {
    // An installation that belongs to another user works without a cache.
  }
}

// At the exit, the cache also gets the functions that this run has compiled.
if (script.cachedDataRejected !== false) process.once('exit', writeCache)
if (process.argv[2] !== '__compile') script.runInThisContext()(require, __filename, __dirname)
