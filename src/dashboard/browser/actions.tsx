import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import {
  type ActionPreview,
  type ActionVerb,
  type DashboardAction,
  type DashboardItem,
  MAX_REPLICAS,
  VERB_LABELS,
} from '../protocol.ts'
import { Steps } from './command-text.tsx'
import { postJson, usePolling } from './requests.ts'

type ActionsProps = { item: DashboardItem; isLive: boolean }

/** Previews an action and asks for confirmation. It closes when `serfnode open` has begun the action. */
const ConfirmDialog = ({
  item: { id, name, parts, previous },
  isLive,
  verb,
  onClose,
}: ActionsProps & { verb: ActionVerb; onClose(): void }) => {
  const dialog = useRef<HTMLDialogElement>(null)
  const [count, setCount] = useState(`${parts?.length}`)
  const [loaded, setLoaded] = useState<ActionPreview & { subject: string }>()
  const [sending, setSending] = useState<{ error?: string }>()
  const action: DashboardAction = {
    verb,
    id,
    version: previous,
    ...(verb === 'scale' && count !== '' && { replicas: Number(count) }),
  }
  // Only a preview of this very action can be confirmed.
  const subject = JSON.stringify([action, parts, isLive])
  const preview = loaded?.subject === subject ? loaded : undefined
  const isReady = preview && preview.refusal === undefined && (!sending || 'error' in sending)
  const refusal = preview?.refusal ?? sending?.error

  useLayoutEffect(() => dialog.current?.showModal(), [])
  // The cluster may change while the dialog is open.
  usePolling(
    3_000,
    async (signal) => {
      const response = await postJson<ActionPreview>('/preview', action, signal).catch(
        ({ message }: Error) => ({ steps: [], refusal: message }),
      )
      if (!signal.aborted) setLoaded({ ...response, subject })
    },
    [subject],
  )

  const confirm = (): void => {
    if (!isReady) return
    setSending({})
    postJson('/act', action).then(
      () => dialog.current?.close(),
      ({ message }: Error) => setSending({ error: `${VERB_LABELS[verb]} has failed: ${message}` }),
    )
  }
  return (
    <dialog ref={dialog} aria-labelledby="question" onClose={onClose}>
      <h2 id="question">
        {VERB_LABELS[verb]} {name}
      </h2>
      {verb === 'scale' && (
        <label class="row">
          Replicas
          <input
            type="number"
            min={0}
            max={MAX_REPLICAS}
            value={count}
            onInput={(event) => setCount(event.currentTarget.value)}
            onKeyDown={({ key }) => key === 'Enter' && confirm()}
          />
        </label>
      )}
      <div aria-live="polite">
        {!preview && <p class="quiet">Loading the preview</p>}
        <ul>
          {preview?.steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ul>
        <Steps steps={preview?.advice} />
        {refusal && <p class="card warn">{refusal}</p>}
      </div>
      <div class="row">
        <button type="button" onClick={() => dialog.current?.close()}>
          Cancel
        </button>
        <button type="button" class="main" disabled={!isReady} onClick={confirm}>
          {VERB_LABELS[verb]}
        </button>
      </div>
    </dialog>
  )
}

export const Actions = (props: ActionsProps) => {
  const [verb, setVerb] = useState<ActionVerb>()
  return (
    <div class="row">
      {props.item.verbs?.map((available) => (
        <button key={available} type="button" onClick={() => setVerb(available)}>
          {VERB_LABELS[available]}…
        </button>
      ))}
      {verb && <ConfirmDialog {...props} verb={verb} onClose={() => setVerb(undefined)} />}
    </div>
  )
}
