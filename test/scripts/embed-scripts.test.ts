import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { build } from 'esbuild'
import { embedScripts } from '../../scripts/setup/embed-scripts.ts'
import { ROOT } from '../../scripts/setup/paths.ts'
import { withVariables } from '../../src/lib/embed-script.ts'

const bundle = async (t: TestContext, call: string) => {
  const folder = mkdtempSync(join(tmpdir(), 'sntest-embed-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const main = join(folder, 'main.ts')
  const script = join(folder, 'count.sh')
  const module = JSON.stringify(join(ROOT, 'src/lib/embed-script.ts'))
  writeFileSync(main, `import { embedScript } from ${module}\nprocess.stdout.write(${call})`)
  writeFileSync(script, '# Counts.\r\necho "$#" $& `\\`\r\n')
  const read: string[] = []
  const { outputFiles } = await build({
    entryPoints: [main],
    bundle: true,
    platform: 'node',
    write: false,
    logLevel: 'silent',
    plugins: [embedScripts(async (path) => void read.push(path))],
  })
  return { code: outputFiles[0]?.text ?? '', read, script }
}

test('a bundle has the text of a script, without comments and carriage returns, and needs no file', async (t) => {
  const { code, read, script } = await bundle(t, "embedScript(\n'./count.sh',\nimport.meta.url,\n)")
  assert.deepEqual(read, [script])
  rmSync(script)
  const output = execFileSync(process.execPath, { input: code, encoding: 'utf8' })
  assert.equal(output, '\necho "$#" $& `\\`\n')
})

test('bundling fails for a call that would read its file at run time', (t) =>
  assert.rejects(bundle(t, 'embedScript(process.argv[2], import.meta.url)'), /string literal/))

test('a variable reaches a script unchanged', () => {
  const VALUE = `it's "$HOME" \`id\` \\ *\n# two`
  const input = withVariables('printf %s "$VALUE$EMPTY"', { VALUE, EMPTY: '' })
  assert.equal(execFileSync('sh', ['-s'], { input, encoding: 'utf8' }), VALUE)
})
