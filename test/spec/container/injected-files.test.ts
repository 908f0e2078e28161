import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load, loadProblems } from '../load.ts'

const text = (child: string, more = '') => `
secrets:
  password: {environment: DB_PASSWORD}
  key: {external: true}
  other: {external: true, name: real-name}
  old: {file: ./old.txt}
configs:
  site: {file: site.conf}
  greeting: {content: "hello\\n"}
${more}
children:
  app: {image: a, ${child}}
`
const given = {
  env: { DB_PASSWORD: 'geheim' },
  files: {
    '/run/secrets/key': 'K',
    '/run/secrets/real-name': 'R',
    '/app/site.conf': 'listen 80;',
    '/app/old.txt': 'O',
  },
}
const filesOf = async (child: string) => {
  const { settings, warnings } = await load(text(child), given)
  const files = settings.children[0]?.files ?? []
  const shown = files.map(({ path, content, mode }) => `${path} ${mode.toString(8)} ${content}`)
  return { files, shown, warnings }
}

describe('configs and secrets', () => {
  test('are where Docker Swarm has them, from each kind of source', async () => {
    const { shown, warnings } = await filesOf('secrets: [password, key, other], configs: [site]')
    assert.deepEqual(shown, [
      '/site 444 listen 80;',
      '/run/secrets/password 444 geheim',
      '/run/secrets/key 444 K',
      '/run/secrets/other 444 R',
    ])
    assert.deepEqual(warnings, [])
  })

  test('are at another place, with other rights, if the child says so', async () => {
    const long = '{source: greeting, target: /etc/motd, uid: "7", gid: 8, mode: 0440}'
    const { files } = await filesOf(`configs: [${long}], secrets: [{source: key, target: tls.key}]`)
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

  test('warn of a secret that everybody has who has the image', async () => {
    const { warnings } = await filesOf('secrets: [old]')
    assert.match(warnings.join(), /secrets\.old: the image is made with this file/)
  })

  const bad: [string, RegExp][] = [
    ['secrets: [x]', /there is no "x" under "secrets:"/],
    [
      'secrets: [key], tmpfs: /run',
      /\/run\/secrets\/key: the folder in memory at \/run would hide/,
    ],
    ['secrets: [key], read_only: true', /read_only; mount a volume at \/run\/secrets/],
    ['secrets: [{source: key, target: /key}], read_only: true', /a target in a volume/],
  ]
  for (const [child, expected] of bad) {
    test(`are refused with ${child}`, async () => {
      assert.match((await loadProblems(text(child), given)).join(), expected)
    })
  }

  test('are refused without a source, and with two', async () => {
    for (const source of ['{}', '{content: a, environment: B}']) {
      const more = `x-y: 1\n`
      const all = text('', more).replace('{external: true}', source)
      assert.match((await loadProblems(all, given)).join(), /expected a map with one of file/)
    }
  })

  test('are never shown in a message', async () => {
    const problems = await loadProblems(text('secrets: [password], volumes: 7'), given)
    assert.ok(!problems.join().includes('geheim'))
  })
})
