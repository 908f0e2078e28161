import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { IngressView } from '../../../views/ingress-view.ts'
import { type CommandContext, defineCommand, jsonOption } from '../../command.ts'
import { renderUrls } from '../../output/url-table.ts'

const readIngress = async (context: CommandContext): Promise<IngressView> => {
  const placement = await (await requireHost(context)).hosts()
  return placement.ingress ?? { urls: [], proxies: [] }
}

export const ingressLs = defineCommand<{ json?: boolean }>({
  summary: 'list the URLs, their certificates, and the hosts that serve them',
  description:
    'A failed order or renewal is shown with its cause and its next attempt. See docs/deploy/https.md.',
  arguments: [],
  options: [jsonOption()],
  examples: [['serfnode ingress ls', 'the same as: serfnode ingress']],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const { out, err } = context
    const { urls, proxies } = await readIngress(context)
    if (json) out.print(JSON.stringify({ urls, proxies }, null, 2))
    else if (urls.length > 0) out.write(renderUrls({ urls, proxies }, out, commandPrefix(context)))
    else
      err.line(
        `no service has a URL; add x-serfnode.ingress to one, and run: ${commandPrefix(context)} up`,
      )
    return 0
  },
})

export const ingressRoot = defineCommand<{ json?: boolean }>({
  summary: 'print the root certificate that signs local names, such as shop.localhost',
  description:
    'Prints it in PEM, for a client to trust. It is valid only for names under .localhost, .test, .internal and .home.arpa.',
  arguments: [],
  options: [jsonOption()],
  examples: [['serfnode ingress root > root.pem', 'for curl --cacert root.pem, or a browser']],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const { root } = await readIngress(context)
    if (!root)
      throw new CommandError('not-found', 'no URL has a certificate of the local authority', {
        hint: [
          {
            text: 'it signs names such as shop.localhost, unless acme_directory is set; see',
            command: 'serfnode ingress',
          },
        ],
      })
    if (json) context.out.print(JSON.stringify({ root }, null, 2))
    else for (const line of root.trim().split('\n')) context.out.line(line)
    return 0
  },
})
