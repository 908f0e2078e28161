import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { listFiles } from '../../../src/lib/files.ts'
import { serfnode } from '../harness.ts'

describe('serfnode init --recipe', () => {
  let dir: string
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'sntest-recipe-'))
  })
  afterEach(() => rm(dir, { recursive: true, force: true }))

  const init = (name = 'postgres', ...rest: string[]) =>
    serfnode(['init', '--recipe', name, ...rest], { cwd: dir })
  const read = (file: string) => readFile(join(dir, file), 'utf8')
  const readPassword = async (): Promise<string> => {
    const { stdout, stderr } = await serfnode(['compose', 'config', '--format', 'json'], {
      cwd: dir,
    })
    assert.equal(stderr, '')
    return JSON.parse(stdout).services.db.environment.POSTGRES_PASSWORD
  }

  test('makes a valid project of each recipe, with only its settings and private passwords', async () => {
    // The programs of replicated volumes are no recipe that a project could include.
    assert.match((await init('volume', 'new/volume')).stderr, /no recipe "volume"/)
    const names = (await readdir(join(ROOT, 'recipes'))).filter((name) => name !== 'volume')
    for (const name of names) {
      const { code, stdout, stderr } = await init(name, `new/${name}`)
      assert.deepEqual([code, stderr], [0, ''])
      const project = join(dir, 'new', name)
      const files = await listFiles(join(project, name))
      const settings = name === 'postgres' ? 'settings.yml' : 'server.cnf'
      assert.deepEqual(files, ['compose.yaml', 'initdb/README.md', settings])
      assert.equal((await stat(join(project, '.env'))).mode & 0o777, 0o600)
      const passwords = (await read(`new/${name}/.env`)).match(/(?<==)\w{48}$/gm) ?? []
      assert.ok(passwords.length > 1 && new Set(passwords).size === passwords.length, name)
      for (const password of passwords) assert.ok(!stdout.includes(password), 'it is printed')
      assert.match(stdout, new RegExp(`in new/${name}: serfnode up\n$`))
      const config = await serfnode(['compose', 'config', '--services'], { cwd: project })
      assert.deepEqual([config.code, config.stderr], [0, ''])
      assert.match(config.stdout, /^db$/m)
    }
  })

  test('leaves a Compose file as it is, and prints the lines to add', async () => {
    await writeFile(join(dir, 'docker-compose.yml'), 'services: {}\n')
    const { stdout } = await init()
    assert.match(stdout, /to docker-compose\.yml.*\n\ninclude:\n {2}- postgres\/compose\.yaml\n/)
    assert.equal(await read('docker-compose.yml'), 'services: {}\n')
    assert.deepEqual((await readdir(dir)).sort(), ['.env', 'docker-compose.yml', 'postgres'])
  })

  test('prints no lines to add only if the Compose file includes the recipe already', async () => {
    const advises = async (text: string): Promise<boolean> => {
      await rm(join(dir, 'postgres'), { recursive: true, force: true })
      await writeFile(join(dir, 'compose.yaml'), text)
      return (await init()).stdout.includes('Add this')
    }
    assert.equal(
      await advises(await readFile(join(ROOT, 'examples/shop/compose.yaml'), 'utf8')),
      false,
    )
    assert.equal(await advises('include:\n  - ./postgres/compose.yaml\n'), false)
    assert.equal(await advises('# include: [postgres/compose.yaml]\n'), true)
    assert.equal(await advises('include: [old-postgres/compose.yaml]\n'), true)
  })

  const SAVED_WITH_PASSWORD = {
    'without a last line break': 'A=1\nPOSTGRES_PASSWORD=mine',
    'on Windows': '\ufeffPOSTGRES_PASSWORD=mine\r\nA=1\r\n',
    'with carriage returns alone': 'A=1\rPOSTGRES_PASSWORD=mine\r',
    'for a shell': "export POSTGRES_PASSWORD='mine' # old",
  }
  for (const [how, text] of Object.entries(SAVED_WITH_PASSWORD)) {
    test(`keeps the password, text and mode of a .env that was saved ${how}`, async () => {
      await writeFile(join(dir, '.env'), text, { mode: 0o640 })
      assert.match((await init()).stdout, /\.env has POSTGRES_PASSWORD already/)
      assert.equal((await read('.env')).slice(0, text.length), text)
      assert.equal((await stat(join(dir, '.env'))).mode & 0o777, 0o640)
      assert.equal(await readPassword(), 'mine')
    })
  }

  test('fills a password that is empty, through a link', async () => {
    await writeFile(join(dir, 'real.env'), 'POSTGRES_PASSWORD=\n# POSTGRES_PASSWORD=old')
    await symlink('real.env', join(dir, '.env'))
    await init()
    assert.match(await readPassword(), /^\w{48}$/)
    assert.match(await read('real.env'), /old\nPOSTGRES_PASSWORD=\w{48}\n/)
  })

  test('writes nothing beside a .env that it cannot read', async () => {
    const broken: [string | Buffer, RegExp][] = [
      ['A=1\nB="open\n', /\.env:2: found a quote that is not closed/],
      [Buffer.from('\ufeffA=1\r\n', 'utf16le'), /\.env: it is not UTF-8/],
    ]
    for (const [content, message] of broken) {
      await writeFile(join(dir, '.env'), content)
      const { code, stderr } = await init()
      assert.equal(code, 2)
      assert.match(stderr, message)
      assert.deepEqual(await readdir(dir), ['.env'])
      assert.deepEqual(await readFile(join(dir, '.env')), Buffer.from(content))
    }
  })

  test('writes nothing if the folder of the recipe has any file', async () => {
    await mkdir(join(dir, 'postgres'))
    await writeFile(join(dir, 'postgres/PG_VERSION'), '17\n')
    const { code, stderr } = await init()
    assert.equal(code, 1)
    assert.match(stderr, /postgres: it exists already\nnothing was written/)
    assert.deepEqual(await listFiles(dir), ['postgres/PG_VERSION'])
  })

  test('a file that includes an unknown recipe is refused at that line', async () => {
    await writeFile(join(dir, 'compose.yaml'), 'include: [serfnode:mysql]\n')
    const { code, stderr } = await serfnode(['compose', 'config'], { cwd: dir })
    assert.equal(code, 1)
    assert.match(stderr, /compose\.yaml:1:\d+: include: no such file: serfnode:mysql/)
  })

  test('lists the recipes for any other name', async () => {
    for (const name of ['postgresql', '../templates', '']) {
      const { code, stderr } = await init(name)
      assert.equal(code, 2)
      assert.match(stderr, /there is no recipe .*\nthe recipes are: .*postgres/)
    }
    assert.deepEqual(await readdir(dir), [])
  })
})
