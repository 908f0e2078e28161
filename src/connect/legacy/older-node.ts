// Up to 1.9.4, for running hosts. Converts what their nodes answer, so that commands see current answers.
// What such a node cannot know stays absent.
import type { PlacementView } from '../../views/placement-view.ts'
import type { AnswerConverter } from '../api/node-client.ts'
import { NodeError } from '../api/node-error.ts'
import { explainMissingRoute, isMissingRoute } from './missing-routes.ts'
import { withQuorumCode, withStuckCodes } from './reason-codes.ts'

export const convertOlderAnswers = (readHosts: () => Promise<PlacementView>): AnswerConverter => ({
  response: (path, response) =>
    path === '/v1/hosts' && 'replicas' in response
      ? withStuckCodes(response as typeof response & PlacementView)
      : response,

  failure: async (path, error) => {
    if (path === '/v1/volumes/promote' && error.failure.status === 409)
      return new NodeError(withQuorumCode(error.failure))
    const explanation = isMissingRoute(error) && (await explainMissingRoute(path, readHosts))
    return explanation ? new NodeError(error.failure, explanation) : error
  },
})
