import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { checkProject } from '../../../src/operations/up/request.ts'
import type { ComposeService } from '../../../src/spec/compose/model.ts'
import { ConfigError, createDiagnostics } from '../../../src/spec/yaml/config-error.ts'
import { loadProject } from './load-project.ts'

/** The keys of `web` begin in line 4, column 5. */
const withKeys = (keys: string, more = ''): string =>
  `services:\n  web:\n    image: app\n    ${keys}\n  db: {image: db, container_name: db}\n${more}`

/** What `up` and `config` say, without the file's name and the path of `web`. */
const problemsOf = async (text: string): Promise<string> => {
  try {
    checkProject(await loadProject(text))
    return 'no problem'
  } catch (error) {
    assert.ok(error instanceof ConfigError, String(error))
    return error.message.replaceAll('/shop/compose.yaml:', '').replaceAll('services.web.', '')
  }
}

const read = async (keys: string, more = '', env = {}) => {
  const diagnostics = createDiagnostics()
  const { services } = await loadProject(withKeys(keys, more), { diagnostics, env })
  return { web: services['web'] ?? {}, warnings: diagnostics.warnings().join('\n') }
}

describe('an invalid service is refused with the position and the cause:', () => {
  const cases: Record<string, RegExp> = {
    'depends_on: {db: {condition: healthy}}':
      /^4:34: depends_on.db.condition: found "healthy", expected service_started, service_healthy or/,
    'depends_on: {cache: {condition: service_healthy}}':
      /^4:17: depends_on: cache is not a service/,
    'restart: never': /^4:14: restart: found "never", expected always, unless-stopped/,
    'expose: ["80:80"]': /^4:14: expose\[0\]: found "80:80", .*to publish it, use ports$/,
    'expose: [90-80]': /expected a port such as 80/,
    'ports: ["localhost:80:80"]': /"localhost" is not an IP address$/,
    'ports: [{published: 80}]': /^4:13: ports\[0\]: no "target"/,
    'volumes: [{type: bind, source: ., target: /a, readonly: true}]':
      /^4:51: volumes\[0\]: unknown key "readonly"; did you mean "read_only"\?$/,
    'volumes: [{type: bind, target: /a}]': /needs a source$/,
    'volumes: ["./a:b"]': /the target "b" is not an absolute path$/,
    'volumes: ["./a:/b:ro:z"]': /expected a mount such as/,
    'volumes: [{type: npipe, source: a, target: b}]': /npipe is not supported/,
    'healthcheck: {test: [curl, localhost]}': /^4:25: healthcheck.test: .*begins with CMD/,
    'healthcheck: {interval: 5}': /add the unit: 5s$/,
    'read_only: maybe': /found "maybe", expected true or false$/,
    'scale: 1.5': /expected a whole number of at least 0$/,
    'oom_score_adj: 2000': /from -1000 to 1000$/,
    'environment: {A: [hunter2]}': /^4:22: environment.A: found a list, expected a string/,
    'command: sh -c "hunter2': /^4:14: command: close the quote "$/,
    'pull_policy: sometimes': /expected always, never, missing/,
    'extra_hosts: [printer]': /expected a name with its address/,
    'security_opt: [unconfined]': /expected an option such as/,
    'ulimits: {nofile: {soft: 1}}': /no "hard"/,
    'post_start: [{user: root}]': /no "command"/,
    'build: {dockerfile: a, dockerfile_inline: b}': /keep one$/,
    'build: {secrets: [token]}': /build.secrets: token is not defined in the top-level secrets$/,
    'build: {additional_contexts: {a: "service:db"}}': /db is not a service with build$/,
    'build: {platforms: [linux/arm64]}\n    platform: linux/amd64': /must include linux\/amd64/,
    'deploy: {update_config: {order: first}}': /expected start-first or stop-first$/,
    'deploy: {restart_policy: {condition: never}}': /expected none, on-failure or any$/,
    'deploy: {placement: {constraints: [a=b]}}': /^4:39: .*"a=b" is not a constraint such as/,
    'deploy: {replicas: 2}\n    scale: 3': /^5:12: scale: differs from deploy.replicas/,
    'gpus: [{count: 1, device_ids: [a]}]': /has count and device_ids; keep one$/,
    'container_name: db': /^5:35: services.db.container_name: db is already the name .* of web$/,
    'network_mode: host\n    networks: [default]': /cannot be combined with networks/,
    'tmpfs: /a\n    volumes: [/a]': /volumes also has a mount at \/a/,
    'x-serfnode: {on_cut: most}': /^4:26: x-serfnode.on_cut: .*expected both or majority$/,
    'volume_driver: nfs': /unknown key "volume_driver"; set "driver" in the top-level/,
    'pid: container:a': /^4:10: pid: container:a is not supported; use `service:NAME`/,
    'provider: {type: cloud}': /provider: not supported; it needs a plugin of Docker Compose/,
  }
  for (const [keys, expected] of Object.entries(cases)) {
    test(keys, async () => assert.match(await problemsOf(withKeys(keys)), expected))
  }

  test('a model', async () => {
    const text = withKeys('models: [chat]', 'models: {chat: {model: small}}')
    assert.match(
      await problemsOf(text),
      /^4:13: models: not supported; it needs Docker Model Runner/,
    )
  })
})

describe('an invalid top level is refused, even if no service uses it:', () => {
  const cases: Record<string, RegExp> = {
    'volume: {}': /^6:1: unknown key "volume"; did you mean "volumes"\?$/,
    'volumes: [data]': /volumes: found a list, expected a map of names$/,
    'volumes: {data: {external: true, driver: nfs}}': /already exists; remove driver$/,
    'volumes: {data: {name: a, external: {name: b}}}': /name and external.name differ/,
    'networks: {back: {ipam: {config: [{subnets: a}]}}}': /unknown key "subnets"/,
    'secrets: {key: {}}': /secrets.key: expected one of file, environment$/,
    'configs: {site: {file: a, content: b}}': /has file and content; keep one$/,
    'x-serfnode: {oncut: both}': /did you mean "on_cut"/,
  }
  for (const [more, expected] of Object.entries(cases)) {
    test(more, async () => assert.match(await problemsOf(withKeys('', more)), expected))
  }

  test('an empty file', async () => assert.match(await problemsOf('# nothing\n'), /empty/))
})

describe('a value', () => {
  test('from a variable becomes a boolean or a number at any depth', async () => {
    const { web } = await read(
      `volumes: [{type: bind, source: /a, target: /a, read_only: $YES, bind: {create_host_path: $NO}}]
    depends_on: {db: {condition: service_started, required: $NO, restart: $YES}}
    ulimits: {nofile: {soft: $ONE, hard: $ONE}}`,
      '',
      { YES: 'true', NO: 'false', ONE: '1' },
    )
    assert.deepEqual(web.volumes, [
      {
        type: 'bind',
        source: '/a',
        target: '/a',
        read_only: true,
        bind: { create_host_path: false },
      },
    ])
    assert.deepEqual(web.depends_on, {
      db: { condition: 'service_started', required: false, restart: true },
    })
    assert.deepEqual(web.ulimits, { nofile: { soft: 1, hard: 1 } })
  })

  test('"false" from a variable does not make a volume external', async () => {
    const text = withKeys('volumes: ["data:/a"]', 'volumes: {data: {external: $NO}}')
    const { volumes } = await loadProject(text, { env: { NO: 'false' } })
    assert.deepEqual(volumes, { data: { name: 'shop_data' } })
  })

  const accepted: [string, keyof ComposeService, unknown, RegExp?][] = [
    ['command: a && b', 'command', ['a'], /4:14: .*everything from the first "&" on is ignored/],
    ['command: a 2>log', 'command', ['a'], /first ">"/],
    ['command: "a \\\\\\n b"', 'command', ['a', '\n', 'b'], /a backslash does not join lines/],
    [
      `command: sh -c "a && b" '' c\\ d "\\e\\t" $$(f g)`,
      'command',
      ['sh', '-c', 'a && b', '', 'c d', 'e\t', '$(f g)'],
    ],
    [
      'volumes: ["/a:/b:readonly"]',
      'volumes',
      [{ type: 'bind', source: '/a', target: '/b', bind: {} }],
      /the option "readonly" is ignored/,
    ],
    ['volumes: ["v:/b"]', 'volumes', [{ type: 'volume', source: 'v', target: '/b', volume: {} }]],
    [
      'depends_on: {cache: {required: false}}',
      'depends_on',
      { cache: { condition: 'service_started', required: false } },
      /cache is not a service/,
    ],
    ['restart: none', 'restart', 'no'],
    ['stop_signal: ""', 'stop_signal', undefined],
    ['extra_hosts: ["a=10.0.0.1,[::1]"]', 'extra_hosts', ['a=10.0.0.1', 'a=::1']],
    [
      'ports: ["::1:80:81"]',
      'ports',
      [{ mode: 'ingress', host_ip: '::1', target: 81, published: '80', protocol: 'tcp' }],
    ],
    [
      'x-serfnode: {restart_unhealthy: never}',
      'x-serfnode',
      { restart_unhealthy: { after: '1m0s', times: 0 } },
    ],
  ]
  for (const [keys, key, expected, warning] of accepted) {
    test(`${keys} is accepted${warning ? ' with a warning' : ''}`, async () => {
      const { web, warnings } = await read(keys, 'volumes: {v: }')
      assert.deepEqual(web[key], expected)
      assert.match(warnings, warning ?? /^$/)
    })
  }
})
