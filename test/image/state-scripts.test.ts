// The scripts that delete or replace the files of a node, a router or a proxy.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { WRITE_SCRIPT } from '../../src/network/router/follow-name-servers.ts'
import { saveAddressChoice } from '../../src/operations/hosts/address/apply-address.ts'
import { stopNodeContainer } from '../../src/runtime/children/stop-node-container.ts'
import { addNeighbours, noSandbox, openSandbox, type Sandbox } from '../support/sandbox.ts'

const LIB = '/usr/lib/serfnode'
const STAND_INS = 'ip nft conntrack s6-svscan s6-svscanctl s6-svc s6-log s6-applyuidgid'.split(' ')

/** An engine whose one container is the sandbox. */
const toDocker = ({ sh }: Sandbox) =>
  ({
    exec: (_: string, { cmd }: { cmd: string[] }) =>
      sh('"$@"', ...cmd).then(() => ({ exitCode: 0 })),
    stopContainer: async () => {},
  }) as never

type Case = {
  prepare: string
  run: string | ((box: Sandbox) => Promise<unknown>)
  changes: string[]
}

const RESOLV_CONF = 'mkdir /run/serfnode/dns; echo original >/run/serfnode/dns/resolv.conf'
const ROUTER = 'cd /var/lib/router; echo old >backends; echo secret >wg0.key; mkdir new'
const APPLY = `mkdir /run/router; cd /run/router; touch lock routing; echo >interfaces; cp /var/lib/router/backends .; echo >backends.done`
const PROXY = `mkdir -p /tmp/ingress/files; cd /tmp/ingress; echo old | tee accepted files/old.pem files/kept.pem >files/a.map
  ln -s /outside/data files/link; ${addNeighbours('/tmp/ingress', 'old.pem')}
  printf '=== kept.pem\\nold\\n=== a.map\\nnew\\n' >/tmp/ingress.bundle`

const CASES: Record<string, Case> = {
  "a node's start removes the files of its last run, and keeps its state": {
    prepare: `touch /agent_up /agent_up2 /run/serfnode.pid; mkdir -p /run/service/dead; rm -r ${LIB}/service/* ${LIB}/service/.[a-z]*; chmod 711 /run/serfnode`,
    run: `${LIB}/entry`,
    changes: [
      '-/agent_up',
      ...['.hidden', 'empty', 'link', 'other'].map((name) => `-/run/serfnode/${name}`),
      '-/run/service/dead',
    ],
  },
  'our resolv.conf gives way to the original': {
    prepare: `${RESOLV_CONF}; echo '# kept by serfnode' >/etc/resolv.conf`,
    run: `${LIB}/resolv-conf-back; grep -q original /etc/resolv.conf`,
    changes: ['~/etc/resolv.conf'],
  },
  "another program's resolv.conf stays": {
    prepare: `${RESOLV_CONF}; echo newer >/etc/resolv.conf`,
    run: `${LIB}/resolv-conf-back`,
    changes: [],
  },
  'our resolv.conf stays if there is no original': {
    prepare: "echo '# kept by serfnode' >/etc/resolv.conf",
    run: `${LIB}/resolv-conf-back`,
    changes: [],
  },
  "Serf's start after a failure removes only the mark of that": {
    prepare:
      'cd /run/serfnode; mkdir serf; touch serf/config.json serf-failed serf-log keyring.json',
    run: `${LIB}/service/serf/run`,
    changes: ['-/run/serfnode/serf-failed', '-/run/serfnode/serf-log'],
  },
  'invalid settings leave only an exit code': {
    prepare: '',
    run: `${LIB}/service/agent/finish 2`,
    changes: ['+/run/serfnode/exit-code'],
  },
  "the proxy's start and end remove only its mark": {
    prepare:
      'mkdir /run/serfnode/forward; cd /run/serfnode/forward; touch standby haproxy.cfg ../standby ../haproxy.cfg',
    run: `${LIB}/service/.on-demand/forward/finish; ${LIB}/await-client /run/serfnode true`,
    changes: ['-/run/serfnode/forward/standby', '-/run/serfnode/standby'],
  },
  'a choice of address replaces only the earlier one': {
    prepare: 'echo old >/var/lib/serfnode/address-choice.json',
    run: (box) => saveAddressChoice(toDocker(box), { Config: { Env: [] } } as never, undefined),
    changes: ['~/var/lib/serfnode/address-choice.json', '+/var/lib/serfnode/open'],
  },
  'a stop writes only its timeout': {
    prepare: '',
    run: (box) => stopNodeContainer(toDocker(box), 'node', 5),
    changes: ['+/run/serfnode/given-ms'],
  },
  'new name servers replace only the earlier ones': {
    prepare: 'echo old | tee /run/upstreams >/run/first-servers',
    run: ({ sh }) => sh(WRITE_SCRIPT, '192.0.2.1'),
    changes: ['~/run/upstreams'],
  },
  'the router replaces only the files that it is sent': {
    prepare: `${ROUTER}; ${APPLY}`,
    run: `printf '#file backends\\nnew\\n#end\\n' | ${LIB}/router/apply`,
    changes: ['~/run/router/backends', '+/run/router/removed', '~/var/lib/router/backends'],
  },
  'the router keeps its files if the new ones are cut off': {
    prepare: `${ROUTER}; ${APPLY}`,
    run: `if printf '#file backends\\nne' | ${LIB}/router/apply; then exit 1; fi`,
    changes: ['+/var/lib/router/new/backends'],
  },
  "the router's start takes only the keepalives from its tunnel": {
    prepare: `${ROUTER}; printf '[Peer]\\nPersistentKeepalive = 25\\n' >wg0.conf; echo '#!/bin/sh' >${LIB}/router/apply
      mkdir -p /run/service/dns /run/service/forward`,
    run: `${LIB}/router/start; [ "$(cat /var/lib/router/wg0.conf)" = '[Peer]' ]`,
    changes: ['+/run/service/dns/run', '+/run/service/forward/run', '~/var/lib/router/wg0.conf'],
  },
  'a tunnel keeps its key, also when it is removed': {
    prepare: `${ROUTER}; touch wg0.conf; mkdir /run/tunnel; cd /run/tunnel; touch applied mtu userspace lock supervisor log`,
    run: `for step in key sync; do ${LIB}/tunnel $step /var/lib/router/wg0.conf; done`,
    changes: ['-/run/tunnel/applied', '-/run/tunnel/mtu', '-/run/tunnel/userspace'],
  },
  // The FIFO serves its process substitution. Changes in /dev are not listed.
  'a floating address replaces only its standing': {
    prepare: `mkdir /dev/shm /proc; echo 1.0 >/proc/uptime; echo old | tee /dev/shm/status >/dev/shm/standing
      mkdir /dev/fd; mkfifo /dev/fd/63`,
    run: `${LIB}/floating-address tell fit; [ "$(cat /dev/shm/*)" = "$(printf 'fit 1\\nold')" ]`,
    changes: [],
  },
  // HAProxy then fails, for lack of a configuration.
  'the ingress proxy removes only those of its files that a bundle lacks': {
    prepare: `${PROXY}; echo '=== end' >>/tmp/ingress.bundle`,
    run: `${LIB}/ingress-proxy reload 2>&1 | grep 'HAProxy did not start'`,
    changes: [
      '+/tmp/ingress/accepted.new',
      '~/tmp/ingress/files/a.map',
      '+/tmp/ingress/files/end',
      '-/tmp/ingress/files/link',
      '-/tmp/ingress/files/old.pem',
    ],
  },
  'the ingress proxy keeps its files if a bundle is cut off': {
    prepare: PROXY,
    run: `${LIB}/ingress-proxy reload 2>&1 | grep incomplete`,
    changes: [],
  },
}

describe('beside files that must stay', { skip: noSandbox() }, () => {
  for (const [title, { prepare, run, changes }] of Object.entries(CASES))
    test(title, async (t) => {
      const box = await openSandbox(t)
      for (const program of STAND_INS) await box.standIn(program)
      await box.standIn('wg', 'echo key')
      const folders = ['/run', '/run/serfnode', '/var/lib/serfnode', '/var/lib/router']
      await box.sh([...folders.map((each) => addNeighbours(each, 'other')), prepare].join('\n'))
      const work = () => (typeof run === 'string' ? box.sh(run) : run(box))
      assert.deepEqual(await box.changesOf(work), changes)
    })
})
