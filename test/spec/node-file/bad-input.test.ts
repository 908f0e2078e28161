import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ConfigError } from '../../../src/spec/yaml/config-error.ts'
import { load, loadProblems } from '../load.ts'

const IMAGE = 'an image name such as nginx:1.27'
const PORT = 'a port such as "8080:80", "80" or "127.0.0.1:8080:80/udp"'

/** By description: the file, followed by the expected lines of the error. */
const invalid: Record<string, [string, ...string[]]> = {
  'an unknown key': [
    'children:\n  web:\n    imge: nginx\n',
    'serfnode.yml:3:5: children.web: unknown key "imge"; did you mean "image"?',
  ],
  'an unknown section': [
    'child: {}',
    'serfnode.yml:1:1: unknown key "child"; did you mean "children"?',
  ],
  'a section of a Compose file': [
    'services: {}',
    'serfnode.yml:1:1: unknown key "services"; did you mean "children"?',
  ],
  'a Compose key that does not apply to a child': [
    'children:\n  web:\n    image: nginx\n    hostname: web\n',
    'serfnode.yml:4:5: children.web: unknown key "hostname"; children share their node\'s network, including its hostname: pass --hostname to the docker run of the node',
  ],
  'an unknown setting': [
    'serfnode:\n  serv_ip: 10.0.0.1\n',
    'serfnode.yml:2:3: serfnode: unknown key "serv_ip"; did you mean "serf_ip"?',
  ],
  'a wrong type': [
    'children:\n  web:\n    image: nginx\n    privileged: maybe\n',
    'serfnode.yml:4:17: children.web.privileged: found "maybe", expected true or false',
  ],
  'a list instead of a string': [
    'children:\n  web:\n    image: [nginx]\n',
    `serfnode.yml:3:12: children.web.image: found a list, expected ${IMAGE}`,
  ],
  'a string instead of a child': [
    'children:\n  web: nginx\n',
    'serfnode.yml:2:8: children.web: found "nginx", expected a map with keys such as image, pull, command',
  ],
  'a string instead of the top-level map': [
    'nginx',
    'serfnode.yml:1:1: found "nginx", expected a map with keys such as serfnode, children, handlers',
  ],
  'a missing image': [
    'children:\n  web:\n    user: root\n',
    `serfnode.yml:3:5: children.web: no "image", expected ${IMAGE}`,
  ],
  'an image without a value': [
    'children:\n  web: {image}\n',
    `serfnode.yml:2:8: children.web: no "image", expected ${IMAGE}`,
  ],
  'an empty child': [
    'children:\n  web:\n',
    'serfnode.yml:2:3: children: child "web" is empty, expected at least "image"',
  ],
  'a duplicate child in a list': [
    'children:\n  - web: {image: a}\n  - web: {image: b}\n',
    'serfnode.yml:3:5: children[1]: child "web" is defined twice (first on line 2)',
  ],
  'a duplicate child in a map': [
    'children:\n  web: {image: a}\n  web: {image: b}\n',
    'serfnode.yml:3:3: key "web" is defined twice (first on line 2); keep one',
  ],
  'a child that is not indented in the list': [
    'children:\n  - web:\n    image: nginx\n',
    'serfnode.yml:3:5: children[0]: found a second key "image", expected one child; indent it, or begin it with "- "',
  ],
  'an invalid child name': [
    'children:\n  "my web": {image: a}\n',
    "serfnode.yml:2:3: children: found \"my web\", expected a child name; up to 63 letters, digits, '_', '.' or '-', beginning with a letter or digit",
  ],
  tabs: ['children:\n\tweb:\n', 'serfnode.yml:2:1: found a tab as indentation, expected spaces'],
  'an unclosed bracket': [
    'children: {web: {image: a}\n',
    'serfnode.yml:1:11: found { that is not closed',
  ],
  'two documents': [
    'serfnode: {}\n---\nserfnode: {}\n',
    'serfnode.yml:2:1: found a second document, expected one; remove the "---"',
  ],
  'bytes that are not UTF-8': [
    'serfnode:\n  role: caf\ufffd\n',
    'serfnode.yml:2:12: found bytes that are not UTF-8; save the file as UTF-8',
  ],
  'a control character': [
    'serfnode:\n  role: "\u001b[2J"\n',
    'serfnode.yml:2:10: found a control character, expected text; remove it',
  ],
  'an escaped control character in a name': [
    'serfnode:\n  role: "a\\nb"\n',
    'serfnode.yml:2:9: serfnode.role: found "a\\nb", expected the name of a role: 64 ASCII characters at most, without / and \\, not localhost',
  ],
  'an alias without an anchor': [
    'children: *web\n',
    'serfnode.yml:1:11: found *web, but no anchor &web',
  ],
  'an unknown tag': [
    'serfnode: !node {}\n',
    'serfnode.yml:1:11: a value that begins with ! must be in quotes',
  ],
  'a key that is a list': ['[a]: 1\n', 'serfnode.yml:1:1: found a list, expected a plain key'],
  'a link to an unknown child': [
    'children:\n  web: {image: a, links: [bd]}\n  db: {image: a}\n',
    'serfnode.yml:2:27: children.web.links[0]: no child "bd" here; did you mean "db"?',
  ],
  'a misspelled child in volumes_from': [
    'children:\n  web: {image: a, volumes_from: bd}\n  db: {image: a}\n',
    'serfnode.yml:2:33: children.web.volumes_from: no child "bd" here; did you mean "db"? else write container:bd',
  ],
  'a link to a role': [
    'children:\n  web: {image: a, links: mysql}\n',
    'serfnode.yml:2:26: children.web.links: no child "mysql" here; for a role of another node use "needs"',
  ],
  'a link alias that is not a host name': [
    'children:\n  web: {image: a, links: ["db:-x"]}\n  db: {image: a}\n',
    'serfnode.yml:2:27: children.web.links[0]: found "db:-x", expected a link such as "db" or "db:database"; "-x" is not a valid host name',
  ],
  'a cycle of links': [
    'children:\n  web: {image: a, links: [app]}\n  app: {image: b, links: [db]}\n  db: {image: c, links: ["web:x"]}\n',
    'serfnode.yml:4:26: children.db.links[0]: cycle web -> app -> db -> web; remove one of these links',
  ],
  'a cycle of links in the list form': [
    'children:\n  - web: {image: a, links: [app]}\n  - app: {image: b, links: [web]}\n',
    'serfnode.yml:3:29: children.app.links[0]: cycle web -> app -> web; remove one of these links',
  ],
  'a child that links to itself': [
    'children:\n  web: {image: a, links: web}\n',
    'serfnode.yml:2:26: children.web.links: cycle web -> web; remove one of these links',
  ],
  'a cycle of volumes_from': [
    'children:\n  a: {image: x, volumes_from: [b]}\n  b: {image: x, volumes_from: [a]}\n',
    'serfnode.yml:3:32: children.b.volumes_from[0]: cycle a -> b -> a; remove one of these links',
  ],
  'a child that needs the role of its own node': [
    'serfnode: {role: web app}\nchildren:\n  web: {image: a, needs: web app}\n',
    'serfnode.yml:3:26: children.web.needs: found "web app", expected another node\'s role; cycle web app -> web app: this node has that role, the child would wait for itself',
  ],
  'volumes_from of a child that comes later in the list': [
    'children:\n  - web: {image: a, volumes_from: [data]}\n  - data: {image: a}\n',
    'serfnode.yml:2:36: children.web.volumes_from[0]: "data" comes after "web" in the list, expected it before',
  ],
  'a relative mount': [
    'children:\n  web: {image: a, volumes: ["./html:/html"]}\n',
    'serfnode.yml:2:29: children.web.volumes[0]: found "./html:/html", expected an absolute path on the host or a volume name; a relative path has no meaning once the image is built; you can COPY the files into an image instead',
  ],
  'a mount over the shared folder': [
    'children:\n  web: {image: a, volumes: ["x:/serfnode/"]}\n',
    'serfnode.yml:2:29: children.web.volumes[0]: found "x:/serfnode/", expected a volume such as "data:/var/lib/data", "/host/path:/path:ro" or "/path"; /serfnode is the folder shared with the node',
  ],
  'two mounts at one path': [
    'children:\n  web: {image: a, tmpfs: /run, volumes: ["data:/x", "/y:/x/", "/run"]}\n',
    'serfnode.yml:2:53: children.web.volumes[1]: a second mount at /x, expected one',
    'serfnode.yml:2:63: children.web.volumes[2]: a second mount at /run, expected one',
  ],
  'port ranges of different lengths': [
    'children:\n  web: {image: a, ports: ["80-82:80-81"]}\n',
    `serfnode.yml:2:27: children.web.ports[0]: found "80-82:80-81", expected ${PORT}; both ranges must have the same length`,
  ],
  'a port out of range': [
    'children:\n  web: {image: a, ports: [65536]}\n',
    `serfnode.yml:2:27: children.web.ports[0]: found 65536, expected ${PORT}`,
  ],
  'a key of the long port syntax that has no effect': [
    'children:\n  web: {image: a, ports: [{target: 80, mode: host}]}\n',
    'serfnode.yml:2:40: children.web.ports[0]: unknown key "mode"; remove it: it would have no effect',
  ],
  'an address in the wrong key of a long port': [
    'children:\n  web: {image: a, ports: [{target: 80, published: "127.0.0.1:80"}]}\n',
    'serfnode.yml:2:51: children.web.ports[0].published: found "127.0.0.1:80", expected a port, or a range of 100 at most; put the address in "host_ip"',
  ],
  'a tmpfs mount with a source': [
    'children:\n  web: {image: a, volumes: [{type: tmpfs, source: x, target: /x}]}\n',
    'serfnode.yml:2:29: children.web.volumes[0]: tmpfs has no source',
  ],
  'a mount below $PWD': [
    'children:\n  web: {image: a, volumes: ["$PWD/html:/html"]}\n',
    'serfnode.yml:2:29: children.web.volumes[0]: found "$PWD/html:/html", expected a volume such as "data:/var/lib/data", "/host/path:/path:ro" or "/path"; variables are not interpolated here: write the value itself',
  ],
  "Serf's port": [
    'serfnode: {serf_port: 80}\nchildren:\n  web: {image: a, ports: [80]}\n',
    'serfnode.yml:3:27: children.web.ports[0]: found 80, but Serf listens on that port, and children share its network',
  ],
  'one host port for two children': [
    'children:\n  web: {image: a, ports: ["80:80"]}\n  app: {image: a, ports: ["80:81"]}\n',
    'serfnode.yml:3:27: children.app.ports[0]: the host\'s port 80/tcp is already mapped to 80/tcp of "web"',
  ],
  'a duration without a unit': [
    'children:\n  web: {image: a, stop_grace_period: 10}\n',
    'serfnode.yml:2:38: children.web.stop_grace_period: found 10, expected a duration such as 10s or 1m30s; add the unit: 10s',
  ],
  'an unclosed quote in a command': [
    "children:\n  web:\n    image: a\n    command: echo 'x\n",
    'serfnode.yml:4:14: children.web.command: found "echo \'x", expected a command, or a list of its words; close the quote \'',
  ],
  'a shell operator in a command': [
    'children:\n  web:\n    image: a\n    command: a && b\n',
    'serfnode.yml:4:14: children.web.command: found "a && b", expected a command, or a list of its words; no shell runs it; use ["sh", "-c", "..."] for &&',
  ],
  'a reserved label': [
    'children:\n  web: {image: a, labels: {io.serfnode.node: x}}\n',
    'serfnode.yml:2:28: children.web.labels.io.serfnode.node: the name "io.serfnode.node" is reserved: the prefix io.serfnode. belongs to Serfnode',
  ],
  'a missing env_file': [
    'children:\n  web: {image: a, env_file: x.env}\n',
    'serfnode.yml:2:29: children.web.env_file: cannot read x.env: no such file',
  ],
  'a token in the file': [
    'serfnode:\n  token: SN1-abcdefgh-SECRET\n',
    'serfnode.yml:2:3: serfnode: unknown key "token"; this file is copied into the image, so anybody with the image would have the secret: set SERFNODE_TOKEN_FILE or SERFNODE_TOKEN on the node',
  ],
  'a token as peer in the file': [
    'serfnode:\n  peer: SN1-abcdefgh-SECRET\n',
    'serfnode.yml:2:9: serfnode.peer: found 19 masked characters, expected host or host:port, several separated by commas or spaces; this file is copied into the image: pass the token in SERFNODE_TOKEN_FILE or PEER',
  ],
  'a file with several mistakes': [
    'serfnode:\n  serf_ip: localhost\n  log_level: warning\n  reach: host\n',
    'serfnode.yml:2:12: serfnode.serf_ip: found "localhost", expected an IP address that other nodes can reach; names are not resolved here',
    'serfnode.yml:3:14: serfnode.log_level: found "warning", expected debug, info, warn or error; did you mean "warn"?',
    'serfnode.yml:4:10: serfnode.reach: found "host", expected engine or hosts; did you mean "hosts"?',
  ],
}

describe('an invalid serfnode.yml', () => {
  for (const [what, [text, ...lines]] of Object.entries(invalid)) {
    test(`${what} is rejected with its position`, async () => {
      assert.deepEqual(await loadProblems(text), lines)
    })
  }

  test('ten problems are shown and the rest are counted', async () => {
    const text = Array.from({ length: 25 }, (_, index) => `k${index}: 1`).join('\n')
    const lines = await loadProblems(text)
    assert.equal(lines.length, 11)
    assert.equal(lines[0], 'serfnode.yml:1:1: unknown key "k0"')
    assert.equal(lines[10], 'and 15 others')
  })

  test('problems are sorted by position, with those of the environment first', async () => {
    const text =
      'children:\n  web: {image: a, links: db}\n  app: {image: a, x: 1}\nserfnode: {y: 1}\n'
    const lines = await loadProblems(text, { env: { SERF_PORT: 'x' } })
    const positions = lines.map((line) => line.split(': ')[0])
    assert.deepEqual(positions, [
      'environment',
      'serfnode.yml:2:26',
      'serfnode.yml:3:19',
      'serfnode.yml:4:12',
    ])
  })

  test('the error has its code, file, line and column as fields', async () => {
    const error = await load('\nx: 1\n').catch((caught: unknown) => caught)
    assert.ok(error instanceof ConfigError)
    assert.equal(error.code, 'config')
    assert.equal(error.retryable, false)
    const message = 'unknown key "x"'
    assert.deepEqual(error.problems, [{ file: '/app/serfnode.yml', line: 2, column: 1, message }])
  })

  test('a problem in an aliased value is reported at the anchor', async () => {
    const text = 'x-port: &port 99999\nchildren:\n  web: {image: a, ports: [*port]}\n'
    const [line] = await loadProblems(text)
    assert.match(line!, /^serfnode.yml:1:15: children.web.ports\[0\]: found 99999/)
  })

  test('positions are correct with CRLF line endings and a byte order mark', async () => {
    const lines = await loadProblems('\ufeffserfnode: {}\r\nchildren:\r\n  web:\r\n    imge: a\r\n')
    assert.match(lines[0]!, /^serfnode.yml:4:5: children.web: unknown key "imge"/)
    assert.deepEqual(await loadProblems('\ufeffx: 1'), ['serfnode.yml:1:1: unknown key "x"'])
  })
})
