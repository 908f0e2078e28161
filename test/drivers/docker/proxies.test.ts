import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { readProxyVariables } from '../../../src/drivers/docker/proxies.ts'
import { describeError } from '../../../src/lib/errors.ts'

const read = async (text: string | undefined, address = 'unix:///var/run/docker.sock') => {
  const folder = await mkdtemp(join(tmpdir(), 'proxies-'))
  const file = join(folder, 'config.json')
  if (text !== undefined) await writeFile(file, text)
  return readProxyVariables(file, async () => address).finally(() =>
    rm(folder, { recursive: true }),
  )
}

describe("the Docker CLI's proxies", () => {
  test("are those of the engine's address, or else the default ones", async () => {
    const proxies = {
      default: { httpProxy: 'a', ftpProxy: '' },
      'tcp://far:2376': { noProxy: 'b' },
    }
    const text = JSON.stringify({ proxies })
    assert.deepEqual(await read(text), { HTTP_PROXY: 'a', http_proxy: 'a' })
    assert.deepEqual(await read(text, 'tcp://far:2376'), { NO_PROXY: 'b', no_proxy: 'b' })
  })

  test('are none without a file or without the key', async () => {
    for (const text of [undefined, '', '{"auths":{}}']) assert.deepEqual(await read(text), {})
  })

  test('are refused without quoting the file if it is invalid', async () => {
    for (const text of ['{"proxies": hush', '{"proxies": {"default": "hush"}}'])
      await assert.rejects(read(text), (error) =>
        /^read the proxies(?!.*hush)/s.test(describeError(error)),
      )
  })
})
