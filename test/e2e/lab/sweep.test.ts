// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rm, rmdir, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { tryRun } from '../../../scripts/setup/run.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { attachLab, openLab } from '../../support/lab/lab.ts'
import { LAB_FOLDERS, labNames } from '../../support/lab/names.ts'
import { killInit } from '../../support/lab/processes.ts'
import { findUnmetRequirement, noLab } from '../../support/lab/requirements.ts'
import { sweepLabs } from '../../support/lab/sweep.ts'

const LAB = join(import.meta.dirname, '../../support/lab/lab.ts')
/** The first lab with an image has to copy it into the image store. */
const OPEN_MS = 600_000

/** The paths and processes that belong to a lab. */
const traces = async (id: string): Promise<string[]> => {
  const { folder, data, cgroup } = labNames(id)
  const paths = [folder, data, `/sys/fs/cgroup/${cgroup}`]
  for (const name of await readdir('/sys/fs/cgroup').catch(() => [])) {
    paths.push(join('/sys/fs/cgroup', name, cgroup))
  }
  const { stdout } = await tryRun('ps', ['-eo', 'pid,args'])
  const processes = stdout.split('\n').filter((line) => line.includes(folder))
  return [...paths.filter((path) => existsSync(path)), ...processes]
}

describe('a lab whose test was killed', { skip: noLab() }, () => {
  let folder = ''
  let child: ChildProcess
  const id = `swept${process.pid}`

  /** A test run that opens a lab and then waits to be killed. */
  const runTest = async (): Promise<void> => {
    const program = join(folder, 'test.mts')
    const script = `
      const { openLab } = await import('${LAB}')
      const lab = await openLab({ hosts: 2, id: '${id}' })
      await lab.host('h1').docker('run', '-d', '--entrypoint', 'sleep', '${IMAGE}', '1000')
      console.log('open')
      setInterval(() => {}, 1e6)`
    await writeFile(program, script)
    const args = ['--import', import.meta.resolve('tsx'), program]
    child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    let output = ''
    child.stdout?.on('data', (text) => {
      output += text
    })
    await eventually(() => assert.match(output, /open/), { within: OPEN_MS })
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-swept-'))
    await runTest()
  })
  after(async () => {
    child?.kill('SIGKILL')
    await sweepLabs()
    await rm(folder, { recursive: true, force: true })
  })

  test('is left alone while the test runs, and can be attached to', async () => {
    assert.ok(!(await sweepLabs()).includes(id))
    const lab = await attachLab(id)
    assert.match(await lab.host('h1').docker('ps'), /sleep/)
    await assert.rejects(openLab({ hosts: 1, id }), { code: 'lab_exists' })
  })

  test('is removed completely when the next lab opens', async () => {
    // Check before the kill: afterwards any test that opens a lab may sweep it.
    assert.ok((await traces(id)).length > 4)
    const exited = new Promise((resolve) => child.once('exit', resolve))
    child.kill('SIGKILL')
    await exited
    const next = await openLab({ hosts: 1, images: [] })
    try {
      assert.deepEqual(await traces(id), [])
      await assert.rejects(attachLab(id), { code: 'unknown_lab' })
    } finally {
      await next.close()
    }
    assert.deepEqual(await traces(next.id), [])
  })

  test('is removed even if only its folder is left', async () => {
    const other = labNames(`x${process.pid}`)
    const lab = await openLab({ hosts: 1, images: [], id: `x${process.pid}` })
    await lab.kill('h1')
    // As after a reboot of this machine.
    await killInit(other.switchFolder)
    await rm(other.data, { recursive: true })
    await lab.close()
    assert.deepEqual(await traces(lab.id), [])
  })
})

test('a lab is removed while the engine has mounted /run a second time', {
  skip: noLab(),
}, async () => {
  // As the engine does while it copies a file into a container with `-v /:/host`.
  const copy = await mkdtemp(join(tmpdir(), 'sntest-run-'))
  const script = `
    const { openLab } = await import('${LAB}')
    const { execFileSync } = await import('node:child_process')
    const lab = await openLab({ hosts: 1, images: [] })
    execFileSync('mount', ['--rbind', '--make-rprivate', '/run', '${copy}'])
    await lab.close()`
  const node = [process.execPath, '--import', import.meta.resolve('tsx'), '--input-type=module']
  try {
    // The mount ends with this namespace.
    const { code, stderr } = await tryRun('unshare', ['--mount', ...node, '-e', script], {
      timeoutMs: OPEN_MS,
    })
    assert.equal(code, 0, stderr)
  } finally {
    await rmdir(copy)
  }
})

test('the sweep skips a foreign folder with the prefix of a lab', { skip: noLab() }, async () => {
  const stray = join(tmpdir(), `${LAB_FOLDERS}not_ours-${process.pid}`)
  await mkdir(stray)
  try {
    const hourAgo = new Date(Date.now() - 3_600_000)
    await utimes(stray, hourAgo, hourAgo)
    await sweepLabs()
    assert.ok(existsSync(stray))
  } finally {
    await rm(stray, { recursive: true })
  }
})

describe('the requirements of a lab', () => {
  test('include root', () => {
    const problem = findUnmetRequirement({ uid: 1000, has: () => true })
    assert.deepEqual(
      [problem?.code, problem?.message.includes('needs Linux and root')],
      ['not_root', true],
    )
    assert.equal(findUnmetRequirement({ uid: 0, has: () => true }), undefined)
  })

  test('name the missing programs and their packages', () => {
    const problem = findUnmetRequirement({
      uid: 0,
      has: (program) => !/^(iptables|ip)/.test(program),
    })
    assert.match(
      problem?.message ?? '',
      /needs ip, iptables, .*apt-get install iproute2 iptables\)/,
    )
  })
})
