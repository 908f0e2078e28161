import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const nodeFile = (child: string, extra = '') => `
secrets:
  password: {environment: DB_PASSWORD}
  key: {external: true}
  other: {external: true, name: real-name}
  old: {file: ./old.txt}
configs:
  site: {file: site.conf}
  greeting: {content: "hello\\n"}
${extra}
children:
  app: {image: a, ${child}}
`
const input = {
  env: { DB_PASSWORD: 'geheim' },
  files: {
    '/run/secrets/key': 'K',
    '/run/secrets/real-name': 'R',
    '/app/site.conf': 'listen 80;',
    '/app/old.txt': 'O',
  },
}
const loadFiles = async (child: string) => {
  const { settings, warnings } = await load(nodeFile(child), input)
  const files = settings.children[0]?.files ?? []
  const shown = files.map(({ path, content, mode }) => `${path} ${mode.toString(8)} ${content}`)
  return { files, shown, warnings }
}

describe('configs and secrets', () => {
  test('default to the paths of Docker Swarm, for every kind of source', async () => {
    const { shown, warnings } = await loadFiles('secrets: [password, key, other], configs: [site]')
    assert.deepEqual(shown, [
      '/site 444 listen 80;',
      '/run/secrets/password 444 geheim',
      '/run/secrets/key 444 K',
      '/run/secrets/other 444 R',
    ])
    assert.deepEqual(warnings, [])
  })

  test('can have a custom target, owner and mode', async () => {
    const long = '{source: greeting, target: /etc/motd, uid: "7", gid: 8, mode: 0440}'
    const { files } = await loadFiles(
      `configs: [${long}], secrets: [{source: key, target: tls.key}]`,
    )
    const [motd, key] = files
    assert.deepEqual(motd, {
      path: '/etc/motd',
      content: Buffer.from('hello\n'),
      mode: 0o440,
      uid: 7,
      gid: 8,
    })
    assert.equal(key?.path, '/run/secrets/tls.key')
  })

  test('warn about a secret that would be copied into the image', async () => {
    const { warnings } = await loadFiles('secrets: [old]')
    assert.match(warnings.join(), /secrets\.old: this file is copied into the image/)
  })

  test('are rejected if they are not declared', async () => {
    const problems = await loadProblems(nodeFile('secrets: [x]'), input)
    assert.match(problems.join(), /there is no "x" under "secrets:"/)
  })

  test('are accepted in a read-only child and below a tmpfs', async () => {
    const { shown } = await loadFiles('secrets: [key], read_only: true, tmpfs: /run')
    assert.deepEqual(shown, ['/run/secrets/key 444 K'])
  })

  test('remember their source only if it is a file of the running node', async () => {
    const { files } = await loadFiles('secrets: [password, other], configs: [site]')
    const sources = files.map(({ source }) => source)
    assert.deepEqual(sources, [undefined, undefined, '/run/secrets/real-name'])
  })

  test('are rejected unless they have exactly one source', async () => {
    for (const source of ['{}', '{content: a, environment: B}']) {
      const extra = `x-y: 1\n`
      const yaml = nodeFile('', extra).replace('{external: true}', source)
      assert.match((await loadProblems(yaml, input)).join(), /expected a map with one of file/)
    }
  })

  test('never have their content shown in a message', async () => {
    const problems = await loadProblems(nodeFile('secrets: [password], volumes: 7'), input)
    assert.ok(!problems.join().includes('geheim'))
  })
})
