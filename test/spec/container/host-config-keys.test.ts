import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ChildSettings } from '../../../src/spec/types.ts'
import { load, loadProblems } from '../load.ts'

const loadChild = async (line: string): Promise<ChildSettings> => {
  const { settings } = await load(`children:\n  app:\n    image: a\n    ${line}\n`, {
    files: { '/app/seccomp.json': '{ "defaultAction": "SCMP_ACT_ALLOW" }' },
  })
  const [app] = settings.children
  assert.ok(app)
  return app
}

describe('the HostConfig keys of a child', () => {
  const cases: [string, keyof ChildSettings, unknown][] = [
    ['shm_size: 64m', 'shm_size', 64 * 1024 * 1024],
    [
      'ulimits: {nofile: 65535, nproc: {soft: 10, hard: -1}}',
      'ulimits',
      { nofile: 65_535, nproc: { soft: 10, hard: -1 } },
    ],
    ['sysctls: {kernel.msgmax: 1024}', 'sysctls', { 'kernel.msgmax': '1024' }],
    ['sysctls: ["kernel.msgmax=1024"]', 'sysctls', { 'kernel.msgmax': '1024' }],
    [
      'devices: ["/dev/ttyUSB0:/dev/modem:rw", /dev/fuse]',
      'devices',
      [
        { source: '/dev/ttyUSB0', target: '/dev/modem', permissions: 'rw' },
        { source: '/dev/fuse', target: '/dev/fuse', permissions: 'rwm' },
      ],
    ],
    [
      'devices: [nvidia.com/gpu=0]',
      'devices',
      [{ source: 'nvidia.com/gpu=0', target: 'nvidia.com/gpu=0', permissions: 'rwm' }],
    ],
    ['gpus: all', 'gpus', [{ count: -1 }]],
    [
      'gpus: [{driver: nvidia, count: 1, capabilities: [utility]}]',
      'gpus',
      [{ driver: 'nvidia', count: 1, capabilities: ['utility'] }],
    ],
    ['group_add: [audio, 29]', 'group_add', ['audio', '29']],
    [
      'security_opt: ["no-new-privileges:true", "label=disable", "seccomp:seccomp.json"]',
      'security_opt',
      ['no-new-privileges=true', 'label=disable', 'seccomp={"defaultAction":"SCMP_ACT_ALLOW"}'],
    ],
    [
      'logging: {driver: syslog, options: {syslog-address: "tcp://a:1"}}',
      'logging',
      { driver: 'syslog', options: { 'syslog-address': 'tcp://a:1' } },
    ],
    [
      'extra_hosts: ["a=10.0.0.1", "b.lan:[::1]", "c=host-gateway"]',
      'extra_hosts',
      [
        { name: 'a', ip: '10.0.0.1' },
        { name: 'b.lan', ip: '::1' },
        { name: 'c', ip: 'host-gateway' },
      ],
    ],
    ['extra_hosts: {a: 10.0.0.1}', 'extra_hosts', [{ name: 'a', ip: '10.0.0.1' }]],
    ['dns: 9.9.9.9', 'dns', ['9.9.9.9']],
    [
      'volumes: ["/a:/b:ro,z", {type: tmpfs, target: /c, tmpfs: {size: 64m, mode: 01777}}]',
      'volumes',
      [
        { type: 'bind', source: '/a', target: '/b', read_only: true, options: ['z'] },
        { type: 'tmpfs', target: '/c', read_only: false, size: 64 * 1024 * 1024, mode: 0o1777 },
      ],
    ],
  ]
  for (const [yaml, key, expected] of cases) {
    test(`${yaml} is parsed`, async () => {
      assert.deepEqual((await loadChild(yaml))[key], expected)
    })
  }

  const invalid: Record<string, RegExp> = {
    'ulimits: {nofiles: 1}': /expected a limit such as nofile or memlock; did you mean "nofile"/,
    'ulimits: {nofile: {soft: 20, hard: 10}}': /a soft limit that is not above the hard one/,
    'ulimits: {nofile: many}': /expected a number, or -1/,
    'devices: [ttyUSB0]': /expected a device such as/,
    'extra_hosts: [a]': /expected a name with its address/,
    'extra_hosts: ["a=b"]': /"b" is not an IP address/,
    'dns: example.org': /expected the address of a DNS server/,
    'security_opt: [seccomp=missing.json]': /cannot read .*missing.json: no such file/,
    'hostname: web': /pass --hostname to the docker run of the node/,
  }
  for (const [yaml, expected] of Object.entries(invalid)) {
    test(`${yaml} is rejected with the reason`, async () => {
      const text = `children:\n  app:\n    image: a\n    ${yaml}\n`
      assert.match((await loadProblems(text)).join(), expected)
    })
  }
})
