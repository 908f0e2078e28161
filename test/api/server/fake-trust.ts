import type { KeysView, NodeApi } from '../../../src/api/server/node-api.ts'
import { ClusterError } from '../../../src/cluster/cluster-error.ts'
import { answerRequest } from '../../../src/cluster/secret/replace/secret-state.ts'
import { newSecret } from '../../../src/cluster/secret/secret.ts'

/** The only token with which the fake node rejoins. */
export const CLUSTER_TOKEN = 'SN1'

export const createFakeTrust = (keys: () => KeysView): NodeApi['trust'] => ({
  keys,
  rotate: async () => ({ ...keys(), epoch: 2, epochs: [1, 2] }),
  replaceSecret: async () => ({
    cluster: '0123456789abcdef',
    members: 2,
    pending: [],
    away: [],
    shut_out: [],
  }),
  rejoin: async (token) => {
    if (token !== CLUSTER_TOKEN)
      throw new ClusterError('conflict', 'that token belongs to another cluster')
  },
  answerSecretRequest: async (request) =>
    answerRequest(newSecret(), request, { isSwitching: false, isStarting: false }).reply,
  refused: () => ({ 'other-key': 3 }),
})
