// @test tier=vm needs=vm alone

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { ROUTER_NAME } from '../../../src/network/router/router-container.ts'
import { OOM_SCORE_ADJ } from '../../../src/runtime/health/protect-container.ts'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually } from '../../support/eventually.ts'
import { printOnFailure } from '../../support/failure-logs.ts'
import { IMAGE } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, serving, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'
import { cutPowerAfter } from '../../support/vm/power-cut.ts'
import { addVm, VM_PATIENCE_MS, type Vm } from '../../support/vm/vm.ts'

const OUTSIDE = { name: 'outside.example.com', address: '192.0.2.7' }
const MEMORY_LIMIT = 64 * 1024 * 1024
const FILES = 1_000
const VOLUMES = '/var/lib/docker/volumes'

/** Like a database, it writes when it is stopped, and leaves that to the last pass of a move. */
const WRITE_AT_STOP = `trap 'head -c 1M /dev/urandom >$$(mktemp /data/stop-XXXX); exit' TERM; "$$@" & wait`
const db = {
  ...serving('db'),
  entrypoint: ['sh', '-c', WRITE_AT_STOP, 'sh', ...serving('db').entrypoint],
  volumes: ['data:/data'],
}
const web = {
  ...serving('web'),
  ports: ['8080:80'],
  deploy: {
    placement: { constraints: ['node.hostname == vm'] },
    resources: { limits: { memory: `${MEMORY_LIMIT}`, cpus: '0.5', pids: 100 } },
  },
}
const shop = (services: object) => ({ services, volumes: { data: {} } })

const FILL = `cd /data; for d in $(seq 10); do
  mkdir $d; head -c ${FILES / 10}0000 /dev/urandom | split -b 10000 - $d/; chown -R $d $d
done`
const listFiles = (volume: string): string => `cd ${VOLUMES}/${volume}/_data
{ find . -type f -exec md5sum {} +; find . -type f -printf '%p %U %m %s %T@\\n'; } | LC_ALL=C sort`

const DIAGNOSTICS = `set +e; exec 2>&1; docker ps -a; docker volume ls; docker logs --tail 40 serfnode-host`

describe('a Debian 13 under QEMU, beside a host of the lab', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let vm: Vm
  let hostId: string | undefined

  const until = <T>(probe: () => Promise<T>): Promise<T> =>
    eventually(probe, { within: VM_PATIENCE_MS, every: 2_000 })
  const onH1 = (script: string) => h1.exec(['sh', '-ec', script])
  const curl = (...args: string[]) => h1.exec(['curl', '-fsS', '--noproxy', '*', '-m20', ...args])
  const readView = async (): Promise<PlacementView> =>
    JSON.parse(await run(h1, 'ps', '--services', '--json'))

  /** Both hosts are up, the VM as the host that joined, and the port of each leads to `web` and on to `db`. */
  const untilServing = (dbHost: string) =>
    until(async () => {
      const { hosts, replicas } = await readView()
      const nameOf = (id: unknown) => hosts.find((host) => host.id === id)?.name
      const actual = [
        ...hosts.map(({ name, state, warnings }) => [name, state, ...warnings].join(' ')),
        ...replicas.map(({ service, host, ready }) => `${service} ${nameOf(host)} ${ready}`).sort(),
      ]
      assert.deepEqual(actual, ['h1 up', 'vm up', `db ${dbHost} true`, 'web vm true'])
      assert.equal(nameOf(hostId), 'vm')
      for (const { address } of [vm, h1])
        assert.match(await curl(`http://${address}:8080/db`), /^db /)
    })

  const assertIntact = async (): Promise<void> => {
    assert.equal(await vm.shell('systemctl --failed --no-legend'), '')
    assert.equal(await vm.shell(`find ${VOLUMES}/serfnode-host -name '*.damaged-*'`), '')
  }

  const move = (to: string) => run(h1, 'move', '-f', SHOP_FILE, 'db', to)

  before(async () => {
    lab = await openLab({ hosts: 1 })
    const host = lab.host('h1')
    // Its commands wait for the VM.
    h1 = { ...host, tryExec: (line) => host.tryExec(line, { timeoutMs: VM_PATIENCE_MS }) }
    const ssh = await openSsh(lab)
    vm = await addVm(lab, ssh, h1.address)
    await installSshKey(h1, ssh)
    const prepareH1 = async () => {
      await h1.docker(
        ...['run', '-d', '--network', 'host', '--entrypoint', 'dnsmasq', IMAGE, '-d'],
        ...['--no-resolv', '--bind-interfaces', `--listen-address=${h1.address}`, '--local=/#/'],
        `--host-record=${OUTSIDE.name},${OUTSIDE.address},3600`,
      )
      await up(h1, shop({ db }))
      await h1.docker('exec', 'shop-db-1', 'sh', '-ec', FILL)
      await run(h1, 'host', 'set', 'api_publish=7381')
    }
    await Promise.all([vm.boot(), prepareH1()])
    printOnFailure(() => onH1(`${DIAGNOSTICS}; docker exec serfnode-host serfnode ps; true`))
    printOnFailure(async () => {
      const script = `${DIAGNOSTICS}; uptime; journalctl -b -n 30 -u docker; dmesg | grep DENIED`
      const { stdout, stderr } = await vm.tryShell(script, 90_000)
      return `the VM:\n${stdout || `${stderr}${await vm.readConsole()}`}`
    })
  })
  after(() => lab?.close())

  test('has systemd, cgroup v2, AppArmor, systemd-resolved, and a firewall that drops', async () => {
    assert.match(await vm.shell('cat /etc/debian_version'), /^13\./)
    const format = '{{.CgroupDriver}} {{.CgroupVersion}} {{.SecurityOptions}}'
    assert.match(await vm.shell(`docker info -f '${format}'`), /^systemd 2 .*name=apparmor/)
    assert.match(await vm.shell('cat /etc/resolv.conf'), /^nameserver 127\.0\.0\.53$/m)
    assert.match(await vm.shell('ufw status verbose'), /^Default: deny \(incoming\)/m)
    // Without a firewall it would be refused.
    await assert.rejects(curl('-m3', `http://${vm.address}:81`), /exit 28/)
  })

  test('joins by host add', async () => {
    await run(h1, 'host', 'add', vm.address, '--timeout', '10m')
    hostId = (await readView()).hosts.find(({ name }) => name === 'vm')?.id
    assert.notEqual(hostId, undefined)
  })

  test("runs a service with a port, which reaches another by name over the kernel's WireGuard", async () => {
    await up(h1, shop({ db, web }))
    await untilServing('h1')
    const inRouter = `nsenter -n -t $(docker inspect -f '{{.State.Pid}}' ${ROUTER_NAME})`
    const tunnel = await vm.shell(`${inRouter} sh -c 'ip -d link show wg0; wg show wg0'`)
    assert.match(tunnel, /^\s+wireguard /m)
    assert.match(tunnel, /transfer: [1-9].* received/)
  })

  test('resolves an outside name through systemd-resolved', async () => {
    const readCache = () => vm.shell('resolvectl show-cache')
    assert.doesNotMatch(await readCache(), new RegExp(OUTSIDE.name))
    const answer = await vm.shell(`docker exec shop-web-1 getent ahostsv4 ${OUTSIDE.name}`)
    assert.equal(answer.split(' ')[0], OUTSIDE.address)
    assert.match(await readCache(), new RegExp(`${OUTSIDE.name} IN A ${OUTSIDE.address}`))
  })

  test('confines the service, the node and the router by AppArmor', async () => {
    const pids = `docker inspect -f '{{.State.Pid}}' shop-web-1 serfnode-host ${ROUTER_NAME}`
    const profiles = await vm.shell(`for pid in $(${pids}); do cat /proc/$pid/attr/current; done`)
    assert.deepEqual(profiles.split('\n'), Array(3).fill('docker-default (enforce)'))
  })

  test('gives node and router more CPU weight and a lower OOM score than the service', async () => {
    const read = (name: string) =>
      vm.shell(`pid=$(docker inspect -f '{{.State.Pid}}' ${name})
        cat /proc/$pid/oom_score_adj /sys/fs/cgroup$(cut -d: -f3 /proc/$pid/cgroup)/cpu.weight`)
    assert.equal(await read('shop-web-1'), '0\n100')
    for (const name of ['serfnode-host', ROUTER_NAME]) {
      await until(async () => {
        const [score, weight] = (await read(name)).split('\n').map(Number)
        assert.ok(score === OOM_SCORE_ADJ && weight! >= 600, `${name}: ${score}, ${weight}`)
      })
    }
  })

  test('limits the service by cgroup v2, and reports its usage', async () => {
    const id = await vm.shell(`docker inspect -f '{{.Id}}' shop-web-1`)
    const read = (files: string) =>
      vm.shell(`cd /sys/fs/cgroup/system.slice/docker-${id}.scope; cat ${files}`)
    assert.equal(await read('memory.max cpu.max pids.max'), `${MEMORY_LIMIT}\n50000 100000\n100`)
    const token = await run(h1, 'host', 'settings', '--token')
    const get = (path: string) =>
      curl('-H', `Authorization: Bearer ${token}`, `http://${vm.address}:7381${path}`)
    await until(async () => {
      const metrics = await get('/metrics')
      const readMetric = (name: string) =>
        Number(new RegExp(`_${name}\\{container="shop-web-1".* (\\S+)`).exec(metrics)?.[1])
      const [bytes, seconds] = [readMetric('memory_bytes'), readMetric('cpu_seconds_total')]
      const [peak, microseconds] = (await read('memory.peak cpu.stat')).match(/\d+/g)!.map(Number)
      assert.ok(bytes > 100_000 && bytes <= peak!, `${bytes} bytes, at a peak of ${peak}`)
      const share = (seconds * 1e6) / microseconds!
      assert.ok(share > 0.5 && share < 1.01, `${seconds} s of CPU, of ${microseconds} µs`)
    })
    const { machine } = JSON.parse(await get('/v1/usage?only=machine'))
    const kilobytes = await vm.shell(`awk '/^MemTotal/ { print $2 }' /proc/meminfo`)
    assert.equal(machine.memory_total, Number(kilobytes) * 1024)
  })

  test('comes back from a reboot', async () => {
    // The connection may end first.
    await vm.rebootBy(() => vm.tryShell('systemctl reboot'))
    await untilServing('h1')
    await assertIntact()
  })

  test('is shut down in order by host reboot, and put back into service', async () => {
    // Only the VM has a `reboot` of its own. That of h1 is this machine's.
    const reboot = (...flags: string[]) => run(h1, 'host', 'reboot', 'vm', ...flags)
    assert.deepEqual((await until(() => reboot('--dry-run'))).match(/^\d.*/gm), ['1. vm'])
    await vm.rebootBy(async () => assert.match(await reboot('--yes'), /^vm is rebooted$/m))
    assert.match(await vm.shell('journalctl -b -1 -u docker -o cat'), /^Stopped docker\.service/m)
    await untilServing('h1')
    await assertIntact()
  })

  test('has every file and its records after a power cut just after a move to it', async () => {
    await cutPowerAfter(vm, () => move('vm'))
    const expected = await onH1(listFiles('shop_data.superseded-*'))
    assert.equal(expected.split('\n').length, 2 * (FILES + 1))
    assert.equal(await vm.shell(listFiles('shop_data')), expected)
    await untilServing('vm')
    await assertIntact()
  })

  test('starts its engine and keeps the old volume after a power cut just after a move from it', async () => {
    await cutPowerAfter(vm, () => move('h1'))
    await assertIntact()
    await untilServing('h1')
    assert.equal(
      await vm.shell(listFiles('shop_data.superseded-*')),
      await onH1(listFiles('shop_data')),
    )
  })
})
