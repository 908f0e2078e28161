import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { buildSync } from 'esbuild'
import { ROOT } from '../../scripts/setup/paths.ts'
import { writeOutput } from '../../src/lib/write-output.ts'
import { isRoot } from '../support/sandbox.ts'

/** `write DEST [fail|interrupt]` writes the file `source`, and may stop after half of it. */
const PROGRAM = `import { readFileSync } from 'node:fs'
import { writeOutput } from './src/lib/write-output.ts'
const [destination, fault] = process.argv.slice(2)
const [bytes, interrupt] = [readFileSync('source'), new AbortController()]
async function* chunks() {
  yield bytes.subarray(0, bytes.length / 2)
  if (fault === 'fail') throw new Error('the source has failed')
  if (fault === 'interrupt') interrupt.abort()
  yield bytes.subarray(bytes.length / 2)
}
writeOutput(chunks(), destination, { cwd: process.cwd(), signal: interrupt.signal }, 0o600).catch((error) => {
  console.error(error.message, error.cause?.code)
  process.exitCode = 1
})`

const START = `umask 022; mkdir files; seq 50000 >files/rows; tar -cf source files; chmod 755 .
write() { $as '${process.execPath}' write.cjs "$@"; }
pack() { $as tar -cf "$1" files; }
unprivileged() { [ "$(id -u)" != 0 ] || as='setpriv --reuid 4321 --regid 4321 --clear-groups'; }
state() { find d -printf '%p %y %m %U:%G %n %l\\n' | sort; find d -type f -exec cksum {} + | sort -k3; }
mkdir -m 777 d`

const openFolder = async (t: TestContext) => {
  const cwd = await mkdtemp(join(tmpdir(), 'sntest-output-'))
  t.after(async () => {
    await promisify(execFile)('chmod', ['-R', 'u+rwX', cwd])
    await rm(cwd, { recursive: true })
  })
  const [stdin, outfile] = [{ contents: PROGRAM, resolveDir: ROOT }, join(cwd, 'write.cjs')]
  buildSync({ stdin, outfile, bundle: true, platform: 'node' })
  return cwd
}

/** As root, its mounts end with it. */
const run = async (t: TestContext, script: string): Promise<string> => {
  const [file = '', ...args] = [...(isRoot ? ['unshare', '--mount'] : []), 'bash', '-ec']
  const options = { cwd: await openFolder(t), timeout: 120_000 }
  return (await promisify(execFile)(file, [...args, `${START}\n${script}`], options)).stdout
}

const skipFor = (script: string) => !isRoot && /mknod|mount|chown/.test(script) && 'needs root'

/** Each has a destination d/out, with something in it to lose. */
const FILES = {
  'a file': 'echo old >d/out; chmod 640 d/out',
  'a longer file': 'seq 200000 >d/out',
  "another user's file": 'echo old >d/out; chown 12:34 d/out',
  "another user's file that anybody may write": 'echo old >d/out; chmod 666 d/out; unprivileged',
  'a symlink': 'echo old >d/real; ln -s real d/out',
  'a hard link to a longer file': 'seq 200000 >d/real; ln d/real d/out',
  'a mounted file': 'echo old >d/real; touch d/out; mount --bind d/real d/out',
  'a file in a read-only folder': 'echo old >d/out; chmod 666 d/out; chmod 555 d; unprivileged',
  'a file beside one named like a temporary one': 'echo old | tee d/out.partial d/out.new >d/out',
}

describe('an output is written as tar writes it', { concurrency: 2 }, () => {
  /** `$w` is the writer. */
  const cases = {
    ...Object.fromEntries(Object.entries(FILES).map(([title, s]) => [title, `${s}; $w d/out`])),
    'a new file': 'umask 077; $w d/out',
    'a dangling symlink': 'umask 077; ln -s real d/out; $w d/out',
    'a path through a symlink and back':
      'umask 077; mkdir -p d/a/b; ln -s a/b d/link; $w d/link/../out',
    'a name of the greatest length': 'umask 077; $w d/$(printf %0255d 1)',
    'a file that cannot be read':
      'echo old >d/out; chmod 222 d/out; chmod 555 d; unprivileged; $w d/out; chmod 644 d/out',
    'a FIFO': 'mkfifo d/out; timeout 60 cat d/out >d/read & $w d/out; wait',
    'a device': 'mknod d/out c 1 3; $w d/out',
    '/dev/fd/1 as a pipe': '$w /dev/fd/1 | cat >d/read',
    'a link like /dev/stdout, to a file': 'ln -s /proc/self/fd/1 d/stdout; $w d/stdout >d/out',
    'a descriptor of a deleted file':
      'echo old >d/out; exec 7<>d/out; rm d/out; $w /dev/fd/7; cat <&7 >d/read',
    'a process substitution': '$w >(cat >d/read); wait $!',
  }
  for (const [title, script] of Object.entries(cases))
    test(`to ${title}`, { skip: skipFor(script) }, async (t) => {
      const outcome = (writer: string) => run(t, `w=${writer}; ${script}; cksum <source; state`)
      // The two archives differ in their times.
      const [ours, tars] = (await Promise.all([outcome('write'), outcome('pack')])).map((text) =>
        text.replaceAll(text.split('\n')[0] ?? '', 'the archive'),
      )
      assert.equal(ours, tars)
    })
})

describe('an output fails, and changes nothing,', { concurrency: 2 }, () => {
  const failure = (prepare: string, command: string) =>
    `${prepare}; state >before; if ${command} 2>&1; then echo succeeded; fi; state | diff before - || true`

  for (const [title, script] of Object.entries(FILES))
    test(`if its source fails, or it is interrupted, for ${title}`, {
      skip: skipFor(script),
    }, async (t) => {
      const output = await run(t, failure(script, '{ write d/out fail || write d/out interrupt; }'))
      assert.match(output, /^the source has failed undefined\nThe operation was aborted.*\n$/)
    })

  const small = 'mount -t tmpfs -o size=64k small d; echo old >d/out'
  const refusals: Record<string, [prepare: string, command: string, code: string]> = {
    'for a folder': ['mkdir d/out', 'write d/out', 'EISDIR'],
    'for a name with a final slash': [':', 'write d/out/', 'EISDIR'],
    'for an empty name': [':', "write ''", 'EISDIR'],
    'in a missing folder': [':', 'write d/missing/out', 'ENOENT'],
    'for a loop of symlinks': ['ln -s out d/out', 'write d/out', 'ELOOP'],
    'for a read-only file': [
      'unprivileged; $as sh -c "echo old >d/out; chmod 444 d/out"',
      'write d/out',
      'EACCES',
    ],
    'on a full disk': [small, 'write d/out', 'ENOSPC'],
    'on a full disk, through a link': [`${small}; ln -s out d/link`, 'write d/link', 'ENOSPC'],
    'for a full device': ['mknod d/out c 1 7', 'write d/out', 'ENOSPC'],
    'after a short write': ['echo old >d/out', '(ulimit -f 200; write d/out)', 'EFBIG'],
    'if the reader leaves': [
      'mkfifo d/out; { head -c 1 d/out >read & }',
      'write d/out',
      'E(PIPE|NOTCONN)',
    ],
  }
  for (const [title, [prepare, command, code]] of Object.entries(refusals))
    test(title, { skip: skipFor(prepare) }, async (t) => {
      assert.match(
        await run(t, failure(prepare, command)),
        RegExp(`^cannot write /\\S+ ${code}\n$`),
      )
    })

  test('if the source of a new file fails', async (t) => {
    assert.equal(
      await run(t, failure(':', 'write d/out fail')),
      'the source has failed undefined\n',
    )
  })
})

test('a symlink that is changed meanwhile does not divert the output', async (t) => {
  const cwd = await openFolder(t)
  const sh = async (script: string) =>
    (await promisify(execFile)('sh', ['-ec', script], { cwd })).stdout
  await sh('echo old >a; echo another backup >b; ln -s a latest')
  async function* chunks() {
    await sh('ln -sf b latest')
    yield Buffer.from('new rows\n')
  }
  await writeOutput(chunks(), 'latest', { cwd, out: undefined as never, signal: t.signal })
  assert.equal(await sh('cat a b'), 'new rows\nanother backup\n')
})

test('an interrupt ends the wait for the reader of a FIFO, and the source is not begun', async (t) => {
  const cwd = await openFolder(t)
  await promisify(execFile)('mkfifo', ['out'], { cwd })
  const chunks = { [Symbol.iterator]: () => assert.fail('the source was read') }
  const context = { cwd, out: undefined as never, signal: AbortSignal.abort() }
  await assert.rejects(writeOutput(chunks, 'out', context), { name: 'AbortError' })
})
