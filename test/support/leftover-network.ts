/**
 * The id of the services' network if it is still on an engine, else ''. Call it only once: it tries to remove
 * the network. An empty one that the engine refuses to remove does not count (docs/reference/engines.md).
 */
export const leftoverNetwork = async (docker: (...args: string[]) => Promise<string>) => {
  const id = await docker('network', 'ls', '-q', '--filter', 'name=^serfnode$')
  if (id === '' || (await docker('network', 'inspect', '-f', '{{len .Containers}}', id)) !== '0') {
    return id
  }
  const refusal = await docker('network', 'rm', id).then(() => '', String)
  return refusal.includes('has active endpoints') ? '' : id
}
