import { join } from 'node:path'
import { DIST } from '../../../scripts/setup/paths.ts'
import { realCompose } from '../real-compose.ts'
import type { LabHost } from './host.ts'

/** A shell in /srv/shop of a host, in which `docker compose` is the real Compose, beside `serfnode`. */
export const openShopShell = async (host: LabHost) => {
  const prelude = `
    unset NODE_EXTRA_CA_CERTS
    serfnode() { node ${join(DIST, 'cli.cjs')} "$@"; }
    docker() { if [ $1 = compose ]; then shift; ${await realCompose()} "$@"; else command docker "$@"; fi; }
    cd /srv/shop`
  const toLine = (script: string) => ['sh', '-ec', `${prelude}\n${script}`]
  return {
    run: (script: string) => host.exec(toLine(script)),
    attempt: (script: string) => host.tryExec(toLine(script)),
  }
}

export type ShopShell = Awaited<ReturnType<typeof openShopShell>>
