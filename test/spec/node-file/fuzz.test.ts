import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadSettings } from '../../../src/spec/node-file/load-settings.ts'
import { ConfigError } from '../../../src/spec/yaml/config-error.ts'
import { fuzz, PARSED_OR_REFUSED } from '../../support/fuzz.ts'
import { mutateText } from '../../support/mutate.ts'

const BASE = `
x-a: &a {image: nginx, environment: {A: 1}}
serfnode: {role: web, serf_port: 7946, ports: ["80:80"], volumes: ["aa:/b"], peer: "a:1,b"}
children:
  web:
    <<: *a
    command: sh -c "echo 'x'"
    links: [db, "db:x"]
    volumes: ["xx:/y:ro", {type: bind, source: /a, target: /c}]
    ports: [80, "1:2/udp", {target: 3}]
    env_file: [a.env]
    stop_grace_period: 1m30s
    labels: {a: b}
  db: {image: "mariadb:11", tmpfs: /run, mem_limit: 64m, cpus: 1}
`

const VARIABLES = [
  'ROLE',
  'PEER',
  'SERF_IP',
  'SERF_PORT',
  'APP_PORTS',
  'APP_VOLUMES',
  'SERFNODE_TOKEN',
  'SERFNODE_TOKEN_FILE',
  'DOCKER_SOCKET',
  'SERFNODE_INSECURE',
  'DOCKER_RUN',
]

const DOCKER_RUN = `-dit -e A=b -p8080:80 --mount type=bind,src=/a,dst=/b --link db -- nginx "x"`

test('corrupted settings either load or throw a short, printable ConfigError', () =>
  fuzz({ runs: 600, outcomes: PARSED_OR_REFUSED }, async (random) => {
    const mutate = (text: string, most: number) =>
      mutateText(text, random, { most, pieces: ['SN1-SECRETSECRET'] })
    const name = random.pick(VARIABLES)
    const valid = name === 'DOCKER_RUN' ? DOCKER_RUN : '["80:80"]'
    const env = random.below(3) === 0 ? { [name]: mutate(valid, 2) } : {}
    const readFile = async () => mutate('A=1\nB="x"\nC', 1)
    try {
      await loadSettings({ env, file: { path: '/serfnode.yml', text: mutate(BASE, 6) }, readFile })
      return 'accepted'
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      assert.ok(error.problems.length >= 1 && error.problems.length <= 10)
      assert.doesNotMatch(error.message.replaceAll('\n', ''), /[\p{Cc}\p{Cs}\u2028]|SN1-S/u)
      assert.ok(error.message.length < 8000)
      return 'refused'
    }
  }))
