import assert from 'node:assert/strict'
import {
  chmod,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, test } from 'node:test'
import { extract } from 'tar-stream'
import { listFiles } from '../../../src/lib/files.ts'
import {
  type BuildContextOptions,
  packBuildContext,
} from '../../../src/operations/build/build-context.ts'
import {
  appendCopy,
  appendExpose,
  findUncopiedFiles,
  generateDockerfile,
} from '../../../src/operations/build/dockerfile.ts'
import { projectName } from '../../../src/operations/build/project-name.ts'
import { serfnode } from '../harness.ts'

let top: string
let dir: string
let count = 0

before(async () => {
  top = await mkdtemp(join(tmpdir(), 'sntest-cli-'))
})
beforeEach(async () => {
  dir = join(top, String(count++))
  await mkdir(dir)
})
after(() => rm(top, { recursive: true, force: true }))

describe('serfnode init', () => {
  test('writes a valid project', async () => {
    const { code, stdout, stderr } = await serfnode(['init', 'new/one'], { cwd: dir })
    assert.deepEqual([code, stderr], [0, ''])
    const names = await listFiles(join(dir, 'new/one'))
    assert.deepEqual(
      stdout.trim().split('\n').sort(),
      names.map((name) => `new/one/${name}`).sort(),
    )
    assert.ok(names.includes('serfnode.yml'))
    const example = await stat(join(dir, 'new/one/handlers/query.load.sh'))
    assert.equal(example.mode & 0o111, 0o111, 'the example is executable')
    assert.equal((await serfnode(['validate', 'new/one'], { cwd: dir })).code, 0)
    // The first line of the YAML points editors to it.
    const schema = await readFile(join(dir, 'new/one/serfnode.schema.json'), 'utf8')
    assert.equal(JSON.parse(schema).title, 'serfnode.yml')
  })

  test('writes nothing if one of its files exists, even as a dangling symlink', async () => {
    await symlink('/nowhere/at/all', join(dir, 'serfnode.yml'))
    const { code, stdout, stderr } = await serfnode(['init'], { cwd: dir })
    assert.deepEqual([code, stdout], [1, ''])
    assert.match(stderr, /^error: .*exist already: .*serfnode\.yml.*\nnothing was written/)
    assert.deepEqual(await readdir(dir), ['serfnode.yml'])
  })
})

describe('serfnode validate', () => {
  test('prints OK with the role and the children', async () => {
    await writeFile(
      join(dir, 'serfnode.yml'),
      'serfnode: {role: web}\nchildren: {app: {image: x, ports: [80]}}\n',
    )
    const { code, stdout } = await serfnode(['validate', dir])
    assert.deepEqual([code, stdout], [0, `OK ${dir}/serfnode.yml: role web, children app\n`])
    const { ok, role, children, images, expose } = JSON.parse(
      (await serfnode(['validate', dir, '--json'])).stdout,
    )
    assert.deepEqual([ok, role, children], [true, 'web', ['app']])
    assert.deepEqual([images, expose], [['x'], ['80/tcp']])
  })

  test('warns about a handler that a node could not run', async () => {
    await writeFile(join(dir, 'serfnode.yml'), 'children: {app: {image: x}}\n')
    await mkdir(join(dir, 'handlers'))
    await writeFile(join(dir, 'handlers/user.deploy.sh'), '#!/bin/sh\n', { mode: 0o644 })
    const { code, stderr } = await serfnode(['validate', dir])
    assert.equal(code, 0)
    assert.match(stderr, /^warning: .*user\.deploy\.sh.*execut/)
  })

  test('reports each problem with its location, and exits with 2', async () => {
    const file = join(dir, 'other.yml')
    await writeFile(file, 'children:\n  app:\n    image: 7\n    imgae: x\n')
    const { code, stdout, stderr } = await serfnode(['validate', file])
    assert.deepEqual([code, stderr], [2, ''])
    assert.match(stdout, /other\.yml:4:5: .*did you mean "image"/)
    const result = JSON.parse((await serfnode(['validate', file, '--json'])).stdout)
    assert.equal(result.ok, false)
    assert.deepEqual(Object.keys(result.problems.at(-1)).sort(), [
      'column',
      'file',
      'line',
      'message',
    ])
  })

  test('reports the invalid lines of an env_file without revealing their content', async () => {
    await writeFile(join(dir, 'serfnode.yml'), 'children: {app: {image: x, env_file: a.env}}\n')
    await writeFile(join(dir, 'a.env'), 'KEY=c2VjcmV0\nc2VjcmV0+Q\nMODE="secret\n')
    for (const options of [[], ['--json']]) {
      const { code, stdout, stderr } = await serfnode(['validate', dir, ...options])
      assert.equal(code, 2)
      assert.match(stdout, options.length > 0 ? /"line": 2,/ : /a\.env:2: .*\n.*a\.env:3: /)
      assert.doesNotMatch(stdout + stderr, /c2V|secret|KEY|MODE/)
    }
  })

  test('suggests serfnode init for a folder without a project', async () => {
    const { code, stdout } = await serfnode(['validate', dir])
    assert.equal(code, 2)
    assert.match(stdout, /no such file.*serfnode init/)
  })
})

describe('serfnode build', () => {
  test('builds nothing if the project is invalid', async () => {
    await writeFile(join(dir, 'serfnode.yml'), 'children: {a: {}}\n')
    const docker = async () => assert.fail('the engine was asked')
    const { code, stdout, stderr } = await serfnode(['build', dir, '-t', 'x'], { docker })
    assert.deepEqual([code, stdout], [2, ''])
    assert.match(stderr, /serfnode\.yml:1:\d+: /)
  })

  test('reports a usage error for a missing folder, or for --from with a Dockerfile', async () => {
    const nope = await serfnode(['build', join(dir, 'nope'), '-t', 'x'])
    assert.equal(nope.code, 2)
    assert.match(nope.stderr, /^error: build .*nope: no such folder\n/)
    await writeFile(join(dir, 'Dockerfile'), 'FROM x\n')
    assert.equal((await serfnode(['build', dir, '-t', 'x', '--from', 'y'])).code, 2)
  })

  test('copies the YAML and its env_files, whatever their names, and exposes the ports', () => {
    const text = generateDockerfile({
      from: 'serfnode:1',
      files: ['serfnode.yml', 'conf/my app.env'],
    })
    assert.equal(
      appendExpose(text, ['53/udp', '80/tcp']),
      'FROM serfnode:1\nCOPY ["serfnode.yml","/serfnode.yml"]\nCOPY ["conf/my app.env","/conf/my app.env"]\nEXPOSE 53/udp 80/tcp\n',
    )
    assert.equal(appendExpose('FROM x', []), 'FROM x')
    assert.equal(appendExpose('FROM x', ['80/tcp']), 'FROM x\nEXPOSE 80/tcp\n')
  })

  test('adds files that the YAML names and the Dockerfile omits', () => {
    const dockerfile = 'FROM serfnode\nCOPY serfnode.yml /serfnode.yml\nCOPY handlers /handlers\n'
    const files = ['deploy.sh', 'conf/a.env']
    assert.deepEqual(findUncopiedFiles(dockerfile, files), files)
    assert.equal(
      appendCopy(dockerfile, files),
      `${dockerfile}COPY ["deploy.sh","/deploy.sh"]\nCOPY ["conf/a.env","/conf/a.env"]\n`,
    )
    assert.equal(appendCopy(dockerfile, []), dockerfile)
    assert.deepEqual(
      findUncopiedFiles(`${dockerfile}COPY --from=made /out/deploy.sh /\nCOPY conf /conf`, files),
      [],
    )
    assert.deepEqual(findUncopiedFiles(`${dockerfile}COPY . /`, files), [])
  })

  test('names the project after the image', () => {
    const names = [
      'my_web',
      'my_web:1',
      'host:5000/team/my_web',
      'host:5000/team/my_web:1@sha256:ab',
    ]
    assert.deepEqual(names.map(projectName), ['my_web', 'my_web', 'my_web', 'my_web'])
  })
})

type TarEntry = { name: string; type: string; mode: number; linkname: string; text: string }

const readEntries = async (options: Partial<BuildContextOptions>): Promise<TarEntry[]> => {
  const entries: TarEntry[] = []
  const unpacked = packBuildContext({ dir, always: [], replaced: {}, ...options }).pipe(
    extract() as never,
  )
  for await (const entry of unpacked as ReturnType<typeof extract>) {
    let text = ''
    for await (const chunk of entry) text += String(chunk)
    const { name, type, mode, linkname } = entry.header
    entries.push({ name: name.replace(/\/$/, ''), type, mode, linkname, text })
  }
  return entries
}

describe('the build context', () => {
  const readNames = async (options: Partial<BuildContextOptions> = {}): Promise<string[]> =>
    (await readEntries(options)).map(({ name }) => name).sort()

  const writeFiles = async (files: Record<string, string>): Promise<void> => {
    for (const [name, text] of Object.entries(files)) {
      await mkdir(join(dir, name, '..'), { recursive: true })
      await writeFile(join(dir, name), text)
    }
  }

  test('contains the files of the folder with their modes, its folders and its symlinks', async () => {
    await writeFiles({ 'run.sh': 'hello', 'sub/empty': '', 'sub/big': 'x'.repeat(300_000) })
    await chmod(join(dir, 'run.sh'), 0o755)
    await symlink('../../etc/passwd', join(dir, 'link'))
    const entries = await readEntries({})
    assert.deepEqual(
      entries.map(({ name, type }) => [name, type]),
      [
        ['link', 'symlink'],
        ['run.sh', 'file'],
        ['sub', 'directory'],
        ['sub/big', 'file'],
        ['sub/empty', 'file'],
      ],
    )
    assert.equal(entries[0]?.linkname, '../../etc/passwd')
    assert.deepEqual([entries[1]?.mode, entries[1]?.text], [0o755, 'hello'])
    assert.equal(entries[3]?.text.length, 300_000)
  })

  test('honours .dockerignore, including its exceptions', async () => {
    await writeFiles({
      '.dockerignore': 'node_modules\n*.log\nsecret/*\n!secret/ok\n',
      'a.log': '',
      'b.txt': '',
      'node_modules/x/y': '',
      'secret/key': '',
      'secret/ok': '',
    })
    assert.deepEqual(await readNames(), ['.dockerignore', 'b.txt', 'secret', 'secret/ok'])
  })

  test('contains an excepted file from an ignored folder', async () => {
    await writeFiles({ '.dockerignore': 'secret\n!secret/ok\n', 'secret/key': '', 'secret/ok': '' })
    assert.deepEqual(await readNames(), ['.dockerignore', 'secret', 'secret/ok'])
  })

  test('contains the files that the image needs, even if they are ignored', async () => {
    await writeFiles({
      '.dockerignore': '*\n',
      'serfnode.yml': '',
      'conf/a.env': 'A=1',
      'conf/b.env': '',
    })
    const always = ['serfnode.yml', 'conf/a.env']
    assert.deepEqual(await readNames({ always }), [
      '.dockerignore',
      'conf',
      'conf/a.env',
      'serfnode.yml',
    ])
  })

  test('can replace the content of a file', async () => {
    await writeFiles({ Dockerfile: 'FROM a\n' })
    const [entry, ...more] = await readEntries({ replaced: { Dockerfile: 'FROM b\n' } })
    assert.deepEqual([entry?.name, entry?.text, more.length], ['Dockerfile', 'FROM b\n', 0])
  })

  test('fails if it cannot be read, instead of ending early', async () => {
    await assert.rejects(
      async () => {
        for await (const _ of packBuildContext({
          dir: join(dir, 'nope'),
          always: [],
          replaced: {},
        }));
      },
      { code: 'ENOENT' },
    )
  })
})
