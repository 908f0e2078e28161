// Up to 1.9.4, for running hosts. Converts what their nodes answer, so that commands see current answers.
// What such a node cannot know stays absent.

import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { AnswerConverter } from '../api/node-client.ts'
import { NodeError } from '../api/node-error.ts'
import { withFailureSteps, withPlacementSteps, withTroubleSteps } from './advice-in-sentences.ts'
import { explainMissingRoute, isMissingRoute } from './missing-routes.ts'
import { withQuorumCode, withStuckCodes } from './reason-codes.ts'

export const convertOlderAnswers = (readHosts: () => Promise<PlacementView>): AnswerConverter => ({
  response: (path, response) => {
    if (path === '/v1/hosts' && 'replicas' in response)
      return withPlacementSteps(withStuckCodes(response as typeof response & PlacementView))
    const { services } = response as { services?: readonly ServiceView[] }
    return path.startsWith('/v1/projects') && services
      ? { ...response, services: services.map(withTroubleSteps) }
      : response
  },

  failure: async (path, error) => {
    if (isMissingRoute(error)) {
      const explanation = await explainMissingRoute(path, readHosts)
      return explanation ? new NodeError(error.failure, explanation) : error
    }
    const isPromotion = path === '/v1/volumes/promote' && error.failure.status === 409
    const failure = withFailureSteps(isPromotion ? withQuorumCode(error.failure) : error.failure)
    return failure === error.failure || failure.status === 0 ? error : new NodeError(failure)
  },
})
