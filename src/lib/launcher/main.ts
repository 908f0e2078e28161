// Becomes `agent.cjs` and `cli.cjs`, and runs the bundle beside it with V8's code cache. Parsing a
// bundle takes longer than the start of Node.js. Node's own compile cache needs version 22.
import { createHash } from 'node:crypto'
import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { Script } from 'node:vm'

const bundlePath = __filename.replace(/\.cjs$/, '.bundle.cjs')
const cachePath = __filename.replace(/\.cjs$/, '.cache')
/** A function expression in ASCII, after a line with its hash. */
const source = readFileSync(bundlePath, 'latin1')

/** A distribution's patched Node.js may keep its version, but not the time of its file. */
const node = statSync(process.execPath, { throwIfNoEntry: false })
/** All that a cache depends on. Of the source, V8 itself checks only the length. */
const origin = JSON.stringify([
  source.slice(0, source.indexOf('\n')),
  // An image's layers keep only whole seconds.
  [process.versions, process.arch, node?.size, Math.floor((node?.mtimeMs ?? 0) / 1000)],
  [process.execArgv, process.env['NODE_OPTIONS']],
])

/**
 * V8 accepts damaged data, and that of some other builds of Node.js, and then crashes. The digest
 * guards only against accidents, and SHA-256 would add 5 ms to each command.
 */
const digestOf = (data: Buffer): Buffer => createHash('sha1').update(origin).update(data).digest()
const DIGEST_BYTES = 20

/** A cache has only the functions that have run, so it is extended once for each frequent command. */
const FREQUENT = ['ps', 'up', 'exec', 'run', 'down']
const position = FREQUENT.findIndex((word) => process.argv.includes(word))
const commandBit = position < 0 ? 0 : 1 << (2 * position + Number(process.argv.includes('compose')))

/** The file is V8's data, two bytes with the bits of the commands that it has, and their digest. */
const readCache = (): Buffer | undefined => {
  try {
    const bytes = readFileSync(cachePath)
    const data = bytes.subarray(0, -DIGEST_BYTES)
    return digestOf(data).equals(bytes.subarray(-DIGEST_BYTES)) ? data : undefined
  } catch {
    // This is the first run.
    return undefined
  }
}

/** In a function, so that the bytes of the cache can be freed. */
const compile = (cache: Buffer | undefined) => {
  const script = new Script(source, { filename: bundlePath, cachedData: cache?.subarray(0, -2) })
  const isCached = cache !== undefined && !script.cachedDataRejected
  return { script, cachedBits: isCached ? cache.readUInt16BE(cache.length - 2) : undefined }
}

const { script, cachedBits } = compile(readCache())

const writeCache = (exitCode: number): void => {
  const bits = (cachedBits ?? 0) | (exitCode === 0 ? commandBit : 0)
  if (bits === cachedBits) return
  const temporary = `${cachePath}.${process.pid}`
  try {
    // First find out whether the folder can be written.
    writeFileSync(temporary, '')
    try {
      const data = Buffer.concat([script.createCachedData(), Buffer.of(bits >> 8, bits)])
      writeFileSync(temporary, Buffer.concat([data, digestOf(data)]))
      renameSync(temporary, cachePath)
    } finally {
      rmSync(temporary, { force: true })
    }
  } catch {
    // The command works without a cache, as in an installation that belongs to another user.
  }
}

// At the exit, the cache also gets the functions that this run has compiled.
if (cachedBits === undefined || commandBit & ~cachedBits) process.once('exit', writeCache)
script.runInThisContext()(require, __filename, __dirname)
// For the image's build: the modules have loaded, and the program has done nothing yet.
if (process.argv[2] === '__compile') process.exit(0)
