import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import {
  checkExtensions,
  readHandlers,
  readTemplates,
} from '../../../src/operations/project/project-code.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import { IMAGE, loadProject } from '../../spec/compose/load-project.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'

const folder = await mkdtemp(join(tmpdir(), 'project-code-'))
after(() => rm(folder, { recursive: true }))
await writeFile(join(folder, 'tell.sh'), '\uFEFF#!/bin/sh\r\necho hi\r\n')
await writeFile(join(folder, 'notes.txt'), 'hello')
await writeFile(join(folder, 'list.liquid'), '{{ services.web | size }}')

const handlersOf = async (text: string) =>
  readHandlers(
    await loadProject(`services: {a: {image: a}}\nx-serfnode:\n  handlers: ${text}`, { folder }),
  )

const specOf = async (keys: string) => {
  const project = await loadProject(`services: {a: {image: a, ${keys}}}`, { folder })
  const spec = toServiceSpec(project, 'a', {
    image: IMAGE,
    files: [],
    templates: await readTemplates(project, 'a'),
  })
  checkExtensions(project, 'a', spec)
  return spec
}

test('events that name one file share a handler, and a script that was saved on Windows runs', async () => {
  assert.deepEqual(
    await handlersOf(
      '{fail: {file: tell.sh, run_on: one}, host-lost: {file: ./tell.sh, run_on: one, timeout: 5s}}',
    ),
    [
      {
        name: 'tell.sh',
        events: ['member-failed', 'host-lost'],
        run_on: 'one',
        timeout: 5_000,
        content: btoa('#!/bin/sh\necho hi\n'),
      },
    ],
  )
})

test('a handler that would never run is refused', async () => {
  const refusals: [string, RegExp][] = [
    [
      '{replica-crashloop: tell.sh}',
      /compose\.yaml:3:\d+.*unknown event.*did you mean "replica-crash-loop"/,
    ],
    ['{user.deploy: tell.sh}', /did you mean "user:deploy"/],
    ['{start: tell.sh}', /compose\.yaml:3:\d+.*an event of a node/],
    [
      '{host-lost: {file: tell.sh, timeout: 1s}, host-back: {file: tell.sh, timeout: 2s}}',
      /timeout .* is given twice/,
    ],
    [
      '{host-lost: {file: tell.sh, run_on: one}, host-back: tell.sh}',
      /compose\.yaml:3:\d+.*tell\.sh runs on one host for some events and on all for others/,
    ],
    ['{host-lost: gone.sh}', /compose\.yaml:3:\d+.*read .*gone\.sh: no such file/],
    ['{host-lost: notes.txt}', /notes\.txt is neither a program nor a module/],
  ]
  for (const [text, message] of refusals) await assert.rejects(handlersOf(text), { message })
})

test('a template and the API each make a new version, which an older host does not get', async () => {
  const specs = await Promise.all(
    [
      'x-serfnode: {api: false}',
      'x-serfnode: {api: true}',
      'x-serfnode: {templates: [{source: list.liquid, target: /list, mode: 0600}]}',
    ].map(specOf),
  )
  assert.equal(specs[0]?.version, (await specOf('')).version)
  assert.equal(new Set(specs.map(({ version }) => version)).size, 3)
  assert.deepEqual(
    specs.map((spec) => requiredCapabilities(withCapabilityConstraints(spec)).slice(1)),
    [[], ['api'], ['templates']],
  )
  assert.deepEqual(specs[2]?.templates, [
    { text: '{{ services.web | size }}', path: '/list', every: 1_000, uid: 0, gid: 0, mode: 0o600 },
  ])
})

test('a template or an API that could not work is refused', async () => {
  const refusals: [string, RegExp][] = [
    [
      'x-serfnode: {templates: [{content: "{% for %}", target: /a}]}',
      /compose\.yaml:1:\d+: services\.a\.x-serfnode\.templates\.0: the content for \/a: .*line:1/,
    ],
    ['x-serfnode: {templates: [{target: /a}]}', /compose\.yaml:1:\d+.*one of source and content/],
    ['read_only: true, x-serfnode: {templates: [{content: a, target: /a}]}', /\/a is read-only/],
    ['network_mode: host, x-serfnode: {api: true}', /on no network that spans the hosts/],
  ]
  for (const [keys, message] of refusals) await assert.rejects(specOf(keys), { message })
})
