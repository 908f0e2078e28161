import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readBackupSettings } from '../../../src/operations/backup/backup-settings.ts'
import { openProject } from '../../../src/spec/compose/load/open-project.ts'
import { createDiagnostics } from '../../../src/spec/yaml/config-error.ts'

const toFile = (key = '') => `
x-serfnode:
  ${key}
  alerts: { ntfy: "\${NTFY_URL:?}" }
  backup: { to: "\${TO:-s3:s3.example/shop}", environment: { RESTIC_PASSWORD: "\${PASSWORD:?}" } }
services:
  web: { image: web, ports: ["\${PORT:?}:80"], environment: { KEY: "\${KEY:?}" } }
`

const readSettings = async (files: Record<string, string>, output = {}) => {
  const diagnostics = createDiagnostics()
  const project = await openProject({
    ...{ folder: '/shop', home: '/home', env: {}, diagnostics },
    readFile: async (path) =>
      ({ 'compose.yaml': toFile(), ...files })[path.slice(6) as 'compose.yaml'],
    runEnvCommand: async () => output,
    neededKey: ['x-serfnode', 'backup'],
  })
  diagnostics.throwIfAny()
  const { repository, environment } = (await readBackupSettings(project!))!
  return [repository, environment['RESTIC_PASSWORD']]
}

describe('a command that uses only the settings of backups', () => {
  test('needs no other variable', async () => {
    assert.deepEqual(await readSettings({ '.env': 'PASSWORD=a' }), ['s3:s3.example/shop', 'a'])
  })

  test('takes no placeholder for one of theirs', async () => {
    for (const text of ['', `PASSWORD=\${OTHER}`])
      await assert.rejects(readSettings({ '.env': text }), /PASSWORD must be set$/m)
  })

  test('gets them from env_command too', async () => {
    const output = { PASSWORD: 'a', NTFY_URL: 'https://ntfy.example/a', PORT: '80', KEY: 'b' }
    const files = { 'compose.yaml': toFile('env_command: [secrets]') }
    assert.equal((await readSettings(files, output))[1], 'a')
  })
})
