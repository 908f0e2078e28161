// STEP FOLDER. Updates large files page by page, in the last pass of a move over a fast link:
//   hash FOLDER <NAMES | compare FOLDER SHARE | write FOLDER
// The new host runs the first and the last. Both hosts read at the same time, and unlike rsync neither
// searches for data that has moved. A file that is updated gets the source's time, so rsync skips it.
// A stream has a header for each file, followed by its digests or pages. The header `null` ends it.
import { execFileSync, spawnSync } from 'node:child_process'
import * as crypto from 'node:crypto'
import * as fs from 'node:fs'
import * as zlib from 'node:zlib'

const PAGE = 8192
const DIGEST = 16
const PAGES_PER_READ = 512
const ZEROS = Buffer.alloc(PAGE)
const HOLE = ZEROS.subarray(0, 4096)
/** Faster than the link, even for data that does not shrink. */
const COMPRESSION = { params: { [zlib.constants.BROTLI_PARAM_QUALITY]: 0 } }

/** Its exit is silent, since the reason lies with another step or the connection. */
class CutOff extends Error {}

const send = (data) => {
  for (let at = 0; at < data.length; ) at += fs.writeSync(1, data, at)
}

const receive = (length) => {
  const data = Buffer.allocUnsafe(length)
  for (let at = 0, count; at < length; at += count) {
    count = fs.readSync(0, data, at, length - at)
    if (count === 0) throw new CutOff()
  }
  return data
}

const sendFrame = (data) => {
  const [packed, length] = [zlib.brotliCompressSync(data, COMPRESSION), Buffer.alloc(4)]
  length.writeUInt32BE(packed.length)
  send(Buffer.concat([length, packed]))
}

const receiveFrame = () => zlib.brotliDecompressSync(receive(receive(4).readUInt32BE()))
const sendHeader = (header) => sendFrame(JSON.stringify(header))

function* receiveHeaders() {
  const next = () => JSON.parse(receiveFrame().toString())
  for (let header = next(); header; header = next()) yield header
}

/** Undefined unless it is a file of the folder, and no link leads to it. A name has a character for each byte. */
const openFile = (name, flags) => {
  const path = Buffer.from(`${fs.realpathSync.native('.', 'latin1')}/${name}`, 'latin1')
  if (!fs.existsSync(path) || !fs.realpathSync.native(path, 'buffer').equals(path)) return undefined
  return fs.statSync(path).isFile() ? fs.openSync(path, flags) : undefined
}

const pagesRead = Buffer.alloc(PAGES_PER_READ * PAGE)

/** Zeros follow the end of the file. The next call overwrites the pages. */
const readPages = (file, first, count) => {
  let length = 0
  for (let got = 1; got > 0 && length < count * PAGE; length += got)
    got = fs.readSync(file, pagesRead, length, count * PAGE - length, first * PAGE + length)
  pagesRead.fill(0, length, count * PAGE)
  return Array.from({ length: count }, (_, at) => pagesRead.subarray(at * PAGE, (at + 1) * PAGE))
}

/** As a string, because a buffer for each page would double the time. */
const digest = (page) => crypto.hash('sha256', page, 'latin1').slice(0, DIGEST)
const countPages = (size) => Math.ceil(Number(size) / PAGE)

/** Divides the pages from `start` to `end` into reads. */
function* batches(start, end) {
  for (let first = start; first < end; first += PAGES_PER_READ)
    yield [first, Math.min(PAGES_PER_READ, end - first)]
}

const hash = () => {
  const names = fs.readFileSync(0, 'latin1').split('\0').filter(Boolean)
  for (const name of new Set(names.map((each) => each.replace(/^\.\//, '')))) {
    const file = openFile(name, 'r')
    if (file === undefined) continue
    const pages = countPages(fs.fstatSync(file).size)
    sendHeader({ name, pages })
    for (const batch of batches(0, pages))
      send(
        Buffer.from(
          readPages(file, ...batch)
            .map(digest)
            .join(''),
          'latin1',
        ),
      )
    fs.closeSync(file)
  }
  sendHeader(null)
}

/** Takes all digests of a file from the input. Undefined if more than `limit` pages differ. */
const findChangedPages = (file, oldPages, newPages, limit) => {
  const changed = []
  const check = ([first, count], isSame) => {
    if (changed.length > limit) return
    for (const [at, page] of readPages(file, first, count).entries())
      if (first + at < newPages && !isSame(page, at)) changed.push(first + at)
  }
  for (const batch of batches(0, oldPages)) {
    const old = receive(batch[1] * DIGEST).toString('latin1')
    check(batch, (page, at) => old.startsWith(digest(page), at * DIGEST))
  }
  // What a file gains is a hole at first.
  for (const batch of batches(oldPages, newPages)) check(batch, (page) => page.equals(ZEROS))
  return changed.length > limit ? undefined : changed
}

/** Leaves a file to rsync if more than that share of it differs, since its data may only have moved. */
const compare = (share) => {
  for (const { name, pages } of receiveHeaders()) {
    const file = openFile(name, 'r')
    if (file === undefined) throw new Error(`${name} has changed during the last pass`)
    const { size, mtimeNs } = fs.fstatSync(file, { bigint: true })
    const limit = Number(share) * Math.min(pages, countPages(size))
    const changed = findChangedPages(file, pages, countPages(size), limit)
    if (changed) {
      const time = `@${mtimeNs / 10n ** 9n}.${`${mtimeNs % 10n ** 9n}`.padStart(9, '0')}`
      sendHeader({ name, size: Number(size), changed, time: mtimeNs < 0n ? '@0' : time })
      const copyPage = (index) => Buffer.from(readPages(file, index, 1)[0])
      for (const [first, count] of batches(0, changed.length))
        sendFrame(Buffer.concat(changed.slice(first, first + count).map(copyPage)))
    }
    fs.closeSync(file)
  }
  sendHeader(null)
}

const write = () => {
  for (const { name, size, changed, time } of receiveHeaders()) {
    const file = openFile(name, 'r+')
    if (file === undefined) throw new Error(`${name} is gone from the copy`)
    let hasZeros = false
    let frame = Buffer.alloc(0)
    for (const index of changed) {
      if (frame.length === 0) frame = receiveFrame()
      const page = frame.subarray(0, PAGE)
      frame = frame.subarray(PAGE)
      hasZeros ||= [0, HOLE.length].some((at) => page.subarray(at, at + HOLE.length).equals(HOLE))
      for (let at = 0; at < PAGE; ) at += fs.writeSync(file, page, at, PAGE - at, index * PAGE + at)
    }
    fs.ftruncateSync(file, size)
    const onFile = { stdio: ['ignore', file, 'pipe'] }
    // Node.js can neither make holes nor set a time to the nanosecond. Not every file system has holes.
    if (hasZeros) spawnSync('fallocate', ['--dig-holes', '/proc/self/fd/1'], onFile)
    execFileSync('touch', ['-md', time, '-'], onFile)
    fs.closeSync(file)
  }
}

const [step, folder, share] = process.argv.slice(2)
try {
  process.chdir(folder)
  ;({ hash, compare, write })[step](share)
} catch (error) {
  if (!(error instanceof CutOff) && error.code !== 'EPIPE') console.error(error.message)
  process.exitCode = 1
}
