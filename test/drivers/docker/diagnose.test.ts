import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findEngineHint, isDiskFull } from '../../../src/drivers/docker/diagnose.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { toResponseError } from '../../../src/drivers/docker/transport/wire-errors.ts'

/** Verbatim messages of Docker 20.10, and what the hint must mention. */
const ENGINE_ERRORS: [status: number, message: string, hint: RegExp][] = [
  [
    500,
    'write /var/lib/docker/overlay2/b8e6d135346d0afda2c4626ef7cafc7d91cd913533b9ea4b372986bdf3966331-init/link: no space left on device',
    /docker system df/,
  ],
  [
    500,
    'failed to update store for object type *libnetwork.endpoint: write /var/lib/docker/network/files/local-kv.db: no space left on device',
    /docker system df/,
  ],
  [
    500,
    'Error processing tar file(exit status 1): write /Dockerfile: no space left on device',
    /docker system df/,
  ],
  [404, 'No such image: nope:1', /docker build or docker pull/],
  [
    404,
    "pull access denied for nope, repository does not exist or may require 'docker login': denied: requested access to the resource is denied",
    /docker build or docker pull/,
  ],
  [
    404,
    'manifest for debian:nope not found: manifest unknown: manifest unknown',
    /docker build or docker pull/,
  ],
  [
    500,
    'Get "https://registry-1.docker.io/v2/": dial tcp: lookup registry-1.docker.io on 10.0.0.53:53: no such host',
    /registry cannot be reached/,
  ],
  [
    500,
    'Head "http://127.0.0.1:5000/v2/team/web/manifests/1": no basic auth credentials',
    /docker login/,
  ],
  [500, 'unauthorized: authentication required', /docker login/],
  [
    500,
    'driver failed programming external connectivity on endpoint x (b13aa70dd788): Bind for 0.0.0.0:18080 failed: port is already allocated',
    /docker ps/,
  ],
  [
    400,
    'OCI runtime create failed: runc create failed: unable to start container process: exec: "nope": executable file not found in $PATH: unknown',
    /command and entrypoint/,
  ],
  [
    400,
    'invalid mount config for type "bind": bind source path does not exist: /nonexist',
    /folder on the host/,
  ],
]

describe('an engine error', () => {
  for (const [status, message, hint] of ENGINE_ERRORS) {
    test(`has a hint: ${message.slice(0, 60)}`, () => {
      const error = toResponseError('do something', status, JSON.stringify({ message }))
      assert.match(findEngineHint(error) ?? '', hint)
      assert.match(findEngineHint(new Error('start child web', { cause: error })) ?? '', hint)
      assert.equal(isDiskFull(error), /no space left/.test(message))
    })
  }

  test('has no hint if it is unknown, or did not come from the engine', () => {
    assert.equal(findEngineHint(new DockerError('server', 'list: fault')), undefined)
    assert.equal(findEngineHint(new Error('no space left on device')), undefined)
    assert.equal(findEngineHint(undefined), undefined)
  })
})
