import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { requireProject, resolveProject } from '../../../src/operations/project/find-project.ts'
import { selectServices } from '../../../src/operations/project/select-services.ts'
import { variablesFor } from '../../../src/spec/compose/load/open-project.ts'
import { createWorkspace, type Setup, web } from '../../cli/config/layouts/layout.ts'

const contextWith = async (t: TestContext, files: Setup['files'], stdin = '') => {
  const { cwd, env } = await createWorkspace(t, { files })
  return {
    cwd,
    env,
    err: undefined as never,
    docker: () => assert.fail('no engine is needed'),
    signal: new AbortController().signal,
    stdin: Readable.from([Buffer.from(stdin)]),
  }
}

describe('a command on existing containers', () => {
  test('reads no file if it has only -p', async (t) => {
    const context = await contextWith(t, { 'compose.yaml': 'broken: [' })
    assert.deepEqual(await resolveProject({ projectName: 'blog' }, context, 'ps'), { name: 'blog' })
  })

  test('needs no file if COMPOSE_PROJECT_NAME is set', async (t) => {
    const context = await contextWith(t, { '.env': 'COMPOSE_PROJECT_NAME=blog' })
    assert.deepEqual(await resolveProject({}, context, 'ps'), { name: 'blog' })
  })

  test('needs no env_file', async (t) => {
    const context = await contextWith(t, { 'compose.yaml': web('env_file: gone.env') })
    assert.equal((await resolveProject({}, context, 'down')).name, 'shop')
  })
})

describe('a loaded project', () => {
  const FILE = `services:
  web: {image: a, depends_on: [db]}
  db: {image: a}
  mail: {image: a, env_file: gone.env}
  admin: {image: a, profiles: [tools]}`

  test('selects services with or without dependencies, and needs only their files', async (t) => {
    const context = await contextWith(t, { 'compose.yaml': FILE })
    const project = await requireProject({}, context, 'up', { services: ['web'] })
    assert.deepEqual(selectServices(project, ['web']), ['web', 'db'])
    assert.deepEqual(selectServices(project, ['web'], { withDependencies: false }), ['web'])
    assert.deepEqual(project.source.disabledServices, ['admin'])
  })

  test('can be read from stdin twice', async (t) => {
    const context = await contextWith(t, {}, web())
    await requireProject({ file: ['-'] }, context, 'up')
    assert.ok((await requireProject({ file: ['-'] }, context, 'up')).services['web'])
  })

  test('gives a secret the variables of the project that defines it', async (t) => {
    const context = await contextWith(t, {
      'compose.yaml': `include: [lib/compose.yaml]\nsecrets: {top: {environment: PW}}`,
      '.env': 'KEY=top',
      'lib/compose.yaml': `${web('secrets: [pw, key]')}secrets: {pw: {environment: PW}, key: {environment: KEY}}`,
      'lib/.env': 'PW=lib\nKEY=lib',
    })
    const project = await requireProject({}, context, 'up')
    assert.equal(variablesFor(project, 'secrets.pw')['PW'], 'lib')
    assert.equal(variablesFor(project, 'secrets.key')['KEY'], 'top')
    assert.equal(variablesFor(project, 'secrets.top')['PW'], undefined)
  })
})
