import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { serfnode } from '../harness.ts'

describe('serfnode config', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-config-'))
  after(() => rm(folder, { recursive: true }))
  await mkdir(join(folder, 'below'))
  await writeFile(join(folder, 'compose.yaml'), 'name: shop\nservices: {web: {image: "a:$TAG"}}\n')
  await writeFile(join(folder, '.env'), 'TAG=5\n')

  test('prints the project of this folder or a parent as a valid Compose file', async () => {
    const { code, stdout, stderr } = await serfnode(['config'], { cwd: join(folder, 'below') })
    assert.deepEqual([code, stderr], [0, ''])
    assert.match(stdout, /^name: shop\nservices:\n {2}web:\n {4}image: a:5\n/)
    await writeFile(join(folder, 'again.yaml'), stdout)
    const again = await serfnode(['config', '-f', 'again.yaml'], { cwd: folder })
    assert.equal(again.stdout, stdout)
  })

  test('merges later files over earlier ones, and can print JSON', async () => {
    await writeFile(join(folder, 'more.yaml'), 'services: {web: {command: echo $$HOME}}\n')
    const files = ['-f', 'compose.yaml', '-f', 'more.yaml', '-p', 'other']
    const { stdout } = await serfnode(['config', ...files, '--json'], { cwd: folder })
    const { name, services } = JSON.parse(stdout)
    assert.deepEqual([name, services.web.command], ['other', ['echo', '$$HOME']])
  })

  test('reports the location of an error, and gives a hint if there is no file', async () => {
    await writeFile(join(folder, 'bad.yaml'), 'services:\n  web: {imag: a}\n')
    const bad = await serfnode(['config', '-f', 'bad.yaml'], { cwd: folder })
    assert.equal(bad.code, 2)
    assert.match(
      bad.stderr,
      /bad\.yaml:2:9: services\.web: unknown key "imag"; did you mean "image"/,
    )
    const none = await serfnode(['config'], { cwd: tmpdir() })
    assert.match(
      none.stderr,
      /no compose\.yaml here or in a folder above[\s\S]*serfnode config -f FILE/,
    )
  })
})
