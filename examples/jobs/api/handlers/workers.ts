import type { HandlerNode, Handlers } from 'serfnode'

/** The live members with the role `worker`. One that leaves or dies drops out automatically. */
const workers = async (node: HandlerNode): Promise<string[]> => {
  const { services } = await node.catalog()
  return services.filter(({ role }) => role === 'worker').map(({ name }) => name)
}

export default {
  'query:workers': async (_, node) => {
    const names = await workers(node)
    return { live: names.length, names: names.slice(0, 10) }
  },
} satisfies Handlers
