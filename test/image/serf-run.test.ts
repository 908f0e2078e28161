import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

const SCRIPT = join(ROOT, 'image/rootfs/usr/lib/serfnode/service/serf/run')
const SLACK = '/proc/self/timerslack_ns'

test('Serf starts with a timer slack of 2 ms, and also where the kernel refuses that', {
  skip: !existsSync(SLACK),
}, (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'serf-run-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const result = join(folder, 'slack')
  const standIn = `#!/bin/sh\nexec cat ${SLACK} >${result}\n`
  writeFileSync(join(folder, 's6-applyuidgid'), standIn, { mode: 0o755 })
  const slackAfter = (script: string): number => {
    const env = { PATH: `${folder}:${process.env['PATH']}` }
    execFileSync('sh', ['-c', script.replace('=/run/serfnode', `=${folder}`)], { env })
    return Number(readFileSync(result, 'utf8'))
  }
  const script = readFileSync(SCRIPT, 'utf8')
  assert.equal(slackAfter(script), 2_000_000)
  assert.notEqual(slackAfter(script.replace(SLACK, `${folder}/missing/slack`)), 2_000_000)
})
