// @test tier=slow needs=compose
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { createWorkspace } from '../../cli/config/layouts/layout.ts'
import { realCompose } from '../../support/real-compose.ts'
import { POLICY_GUIDES, readGuideProject } from './policy-guides.ts'

for (const guide of POLICY_GUIDES)
  test(`Docker Compose accepts the file of the guide to ${guide} without a warning`, async (t) => {
    const { cwd, env } = await createWorkspace(t, readGuideProject(guide))
    const { stdout, stderr } = await promisify(execFile)(await realCompose(), ['config'], {
      cwd,
      env,
      timeout: 60_000,
    })
    assert.match(stdout, /x-serfnode/)
    assert.equal(stderr, '')
  })
