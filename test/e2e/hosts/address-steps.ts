import assert from 'node:assert/strict'
import { untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { run, serving } from '../../support/lab/shop.ts'

export const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }

/** Runs on h1, so that a request on another host crosses the tunnel. */
export const WEB_ON_H1 = {
  services: {
    web: {
      ...serving('web'),
      image: BASE,
      ports: ['8080:80'],
      deploy: { placement: { constraints: ['node.hostname == h1'] } },
    },
  },
}

/** An address in another private network, for a story to add to `eth0`. */
export const secondAddress = ({ name }: LabHost): string => `10.76.0.${name.slice(1)}`

export const untilServed = (host: LabHost) =>
  untilMatch(
    () => host.exec(['curl', '-sS', '--noproxy', '*', '-m', '3', '127.0.0.1:8080']),
    /^web /,
  )

/** `h1 10.0.0.1 all` for each host. */
export const listAddresses = async (host: LabHost): Promise<string[]> =>
  JSON.parse(await run(host, 'host', 'address', '--json')).map(
    (row: { name: string; address?: string; listens_on?: string[] }) =>
      `${row.name} ${row.address ?? '-'} ${row.listens_on?.join() || '-'}`,
  )

/** The messages of a command that must fail. */
export const refusal = async (host: LabHost, ...argv: string[]): Promise<string> => {
  const { code, stderr } = await commandOn(host, argv, ENV)
  assert.notEqual(code, 0, stderr)
  return stderr
}

export const memberName = async (host: LabHost, node = 'serfnode-host'): Promise<string> =>
  JSON.parse(await host.docker('exec', node, 'cat', '/run/serfnode/boot.json')).id
