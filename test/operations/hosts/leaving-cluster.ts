// Two stocked hosts of the cluster `shop`, for `leave`.

import type { TestContext } from 'node:test'
import { saveCluster } from '../../../src/connect/clusters/cluster-store.ts'
import { withWriter } from '../../../src/lib/terminal/screen.ts'
import { createStockedCluster } from '../../cli/stocked-cluster.ts'
import { hostsWith, LEFT } from './placements.ts'

const ID = '0123456789abcdef'
export const labelled = (id: string) => ({
  labels: { 'serfnode.cluster': `shop/${ID}`, 'serfnode.ssh': `root@${id}` },
})

/** A host is listed as left once its node is gone. */
export const openCluster = async (t: TestContext) => {
  const cluster = await createStockedCluster(t)
  const { h1, h2, view, routes } = cluster
  const changes: object[] = [labelled('h1'), labelled('h2')]
  const hasLeft = [h1, h2].map((host) => () => !host.containers().includes('serfnode-host'))
  routes['/v1/hosts'] = ({ self }) => ({
    self,
    ...view,
    hosts: hostsWith(...changes.map((each, i) => ({ ...each, ...(hasLeft[i]?.() && LEFT) }))),
  })
  const forgotten: string[] = []
  for (const id of ['h1', 'h2'])
    routes[`/v1/hosts/${id}`] = ({ self, forget }) =>
      void (forget && forgotten.push(`${id} by ${self}`))
  h1.env['HOME'] = h1.context().cwd
  const [questions, said] = [[] as string[], [] as string[]]
  const consent = async (question: string) => void questions.push(question)
  const context = () => {
    const plain = h1.context()
    const screen = withWriter(plain.err, (text) => said.push(text.trimEnd()))
    return { ...plain, out: screen, err: screen }
  }
  const remember = (...ids: string[]) =>
    saveCluster(
      { name: 'shop', id: ID, hosts: ids.map((id) => ({ id, name: id, login: `root@${id}` })) },
      h1.env,
    )
  const results = { changes, forgotten, questions, said }
  return { ...h1, ...cluster, ...results, consent, context, remember }
}
