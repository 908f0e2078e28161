// @test tier=slow long
// The package as users get it, on each Node.js and npm. With the variable TARBALL, that file is the
// one that is published to the registry on loopback: the release workflow tests its package this way.

import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { run } from '../../../scripts/setup/run.ts'
import { VERSION } from '../../../src/lib/version.ts'
import { readBuildIdentity } from '../../../src/operations/base-image/build-identity.ts'
import { listImageFiles } from '../../../src/operations/base-image/image-files.ts'
import { startContextReader } from '../../support/context-reader.ts'
import { FROM_CLONE, FROM_URL, REPOSITORY } from '../../support/install-lines.ts'
import { startNpmRegistry } from '../../support/npm-registry.ts'
import { fetchNode, linkToolchain } from '../../support/toolchains.ts'

const { engines } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'))

type Toolchain = { node: string; npm: string }

const OLDEST = { node: `${engines.node.replace('>=', '')}.0`, npm: '10' }
/** One for each npm, since each of these builds the package twice. */
const BUILDERS = [OLDEST, { node: '22', npm: '11' }, { node: 'latest', npm: '12' }]
const TOOLCHAINS = [...BUILDERS, { node: '24', npm: '12' }]

/** A user's project, none of which is meant for Serfnode or for the npm that it runs. */
const PROJECT = {
  'package.json': JSON.stringify({
    workspaces: ['tmp/*'],
    devEngines: { packageManager: { name: 'pnpm' } },
  }),
  '.npmrc': 'offline=true\ncache=empty-cache\n',
  'compose.yaml': 'services: { web: { image: nginx, environment: { WORD: $WORD } } }',
  'app.env': 'WORD=from-file\nNODE_OPTIONS=--require ./missing.js\n',
}

const HANDLER = `import type { Handlers } from 'serfnode'
export default { 'query:last': (event) => event.text } satisfies Handlers`

/** `npm test` passes its own settings on, and a user's shell has none of them. */
const WITHOUT_NPM_RUN = Object.fromEntries(
  ['local_prefix', 'global_prefix', 'user_agent'].map((name) => [`npm_config_${name}`, undefined]),
)

describe('the package on each Node.js and npm', () => {
  let folder = ''
  let registry: Awaited<ReturnType<typeof startNpmRegistry>>
  let engine: Awaited<ReturnType<typeof startContextReader>>

  const home = ({ node }: Toolchain) => join(folder, `node-${node}`)
  const installed = (tools: Toolchain) => join(home(tools), 'lib/node_modules/serfnode')
  const shell = (tools: Toolchain, line: string, cwd = home(tools), env = {}) =>
    run('bash', ['-ec', `exec 2>&1; ${line}`], {
      cwd,
      timeoutMs: 300_000,
      env: {
        ...WITHOUT_NPM_RUN,
        PATH: `${home(tools)}/bin:${process.env['PATH']}`,
        DOCKER_HOST: `unix://${folder}/engine`,
        TMPDIR: home(tools),
        npm_config_prefix: home(tools),
        npm_config_prefer_offline: 'true',
        npm_config_audit: 'false',
        npm_config_update_notifier: 'false',
        ...env,
      },
    })
  /** Runs with no setting of this machine, so that npm knows no registry but that on loopback. */
  const withRegistry = (tools: Toolchain, line: string) => {
    const unset = 'unset $(compgen -e | grep -i "^npm_config_" | grep -vx npm_config_prefix)'
    const settings = [
      `npm_config_registry=${registry.url} no_proxy=127.0.0.1 npm_config_cache=$PWD/cache`,
      `npm_config_userconfig=${folder}/empty-user npm_config_globalconfig=${folder}/empty-global`,
    ]
    return shell(tools, `${unset}; export ${settings.join(' ')}; ${line}`)
  }
  const inProject = (tools: Toolchain, line: string, env = {}) =>
    shell(tools, line, join(folder, 'project'), { TMPDIR: join(folder, 'project/tmp'), ...env })
  /** Resolves to the build that is installed. */
  const tryInstalled = async (tools: Toolchain) => {
    assert.match(await inProject(tools, 'serfnode config'), /image: nginx/)
    return readBuildIdentity(installed(tools))
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-versions-'))
    registry = await startNpmRegistry()
    engine = await startContextReader(join(folder, 'engine'))
    await run('bash', ['-ec', REPOSITORY, join(folder, 'repository')], { cwd: ROOT })
    for (const tools of TOOLCHAINS) await linkToolchain(`${home(tools)}/bin`, tools.node, tools.npm)
    await mkdir(join(folder, 'project/tmp'), { recursive: true })
    // For esbuild and TypeScript.
    await symlink(join(ROOT, 'node_modules'), join(folder, 'project/node_modules'))
    for (const [name, text] of Object.entries(PROJECT))
      await writeFile(join(folder, 'project', name), text)
  })
  after(async () => {
    registry.close()
    engine.close()
    await rm(folder, { recursive: true, force: true })
  })

  describe("both of the manual's lines", { concurrency: true }, () => {
    for (const tools of BUILDERS) {
      test(`install the same build with Node.js ${tools.node} and npm ${tools.npm}`, async () => {
        // As Git for Windows clones.
        await shell(tools, 'git clone -qc core.autocrlf=true ../repository clone')
        await shell(tools, FROM_CLONE, join(home(tools), 'clone'))
        await rm(join(home(tools), 'clone'), { recursive: true })
        const fromClone = await tryInstalled(tools)
        await shell(tools, 'npm uninstall -g serfnode')
        await shell(tools, FROM_URL, home(tools), { URL: `file://${folder}/repository` })
        assert.deepEqual(await tryInstalled(tools), fromClone)
      })
    }
  })

  test('can be published', async () => {
    const given = process.env['TARBALL']
    // The manual's second line has left this file.
    const tarball = given ? `'${resolve(given)}'` : './tmp.*/serfnode-*.tgz'
    const pinned = `--registry ${registry.url} --//${registry.address}/:_authToken=none`
    await withRegistry(OLDEST, `npm publish ${tarball} ${pinned}`)
    assert.ok(registry.requests.includes('/serfnode'))
  })

  for (const tools of TOOLCHAINS) {
    describe(`from a registry, with Node.js ${tools.node} and npm ${tools.npm}`, () => {
      test('is installed with nothing to build or to warn of, and npx runs it', async () => {
        await rm(installed(tools), { recursive: true, force: true })
        await rm(join(home(tools), 'bin/serfnode'), { force: true })
        // npx is a program for Node.js too, and the oldest takes its --env-file even after `--`.
        const flag = tools === OLDEST ? '' : '--env-file ../project/app.env'
        const npx = `npx --yes -- serfnode config -f ../project/compose.yaml ${flag}`
        assert.match(await withRegistry(tools, npx), /image: nginx/)
        const output = await withRegistry(tools, 'npm install -g serfnode --foreground-scripts')
        assert.match(output, /^\s*added 1 package in \S+\s*$/)
        assert.equal(await shell(tools, 'serfnode -V'), `${VERSION}\n`)
      })

      test('keeps --env-file from Node.js, also as a plugin of docker', async () => {
        await inProject(tools, 'serfnode --config ../docker plugin install')
        const commands = ['serfnode', '../docker/cli-plugins/docker-serfnode']
        if (tools !== OLDEST) commands.push(`node -- ${installed(tools)}/bin/serfnode.mjs`)
        for (const command of commands) {
          const config = (file: string) => inProject(tools, `${command} config --env-file${file}`)
          assert.match(await config(' app.env'), /WORD: from-file/)
          assert.match(await config('=<(echo WORD=piped)'), /WORD: piped/)
          assert.match(await config(' missing.env || true'), /missing\.env: no such file/)
        }
      })

      test("writes a project, and prepares the image inside a user's pnpm workspace", async () => {
        const node = `node-${tools.node}`
        assert.match(await inProject(tools, `serfnode init ${node}`), /serfnode\.yml/)
        await writeFile(join(folder, 'project', node, 'handlers/typed.ts'), HANDLER)
        const output = await inProject(tools, `serfnode build ${node} -t app || true`)
        assert.doesNotMatch(output, /warning/i)
        assert.match(output, /the context has arrived/)
        const expected = (await listImageFiles(installed(tools))).map(({ name }) => name)
        const sent = engine.contexts.pop() ?? []
        for (const name of [...expected, 'node', 'rootfs/usr/lib/serfnode/entry'])
          assert.ok(sent.includes(name), name)
      })
    })
  }

  test("asks the registry of the user's own settings for Node.js", async () => {
    await writeFile(join(folder, 'user.npmrc'), `registry=${registry.url}\nnoproxy=127.0.0.1\n`)
    const env = { npm_config_userconfig: '../user.npmrc', npm_config_registry: undefined }
    await assert.rejects(inProject(OLDEST, 'serfnode build node-22 -t app', env), /E404/)
    assert.match(registry.requests.at(-1) ?? '', /^\/node-linux-/)
  })

  test('runs after an update to Node.js 20.20.2, which crashes on the code cache of an earlier 20', async () => {
    for (const version of ['20.19.0', '20.20.2']) {
      const args = [join(installed(OLDEST), 'bin/serfnode.mjs'), '--help']
      assert.match(await run(await fetchNode(version), args), /Usage/)
    }
  })
})
