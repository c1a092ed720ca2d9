import type { ReadonlySignal } from '@preact/signals';
import type { ServerEvent } from 'flotilla/client';
import type { JSX } from 'preact';
import {
	isObject,
	type Json,
	type JsonObject,
	laidOut,
	listOf,
	objectOf,
	parsed,
	textOf,
} from '../../document/json.ts';
import type { HttpResult, Progress } from '../request/sending.ts';
import { TOKEN_FIELDS, token } from '../state/token.ts';
import { Branch } from './branch.tsx';
import { CopyButton } from './copy-button.tsx';
import { JsonText } from './json-text.tsx';

/** The response, or the progress of the request. */
export function Outcome({
	progress,
}: {
	readonly progress: ReadonlySignal<Progress>;
}): JSX.Element {
	const { value } = progress;
	return (
		<div class="outcome">
			<p class="unseen" role="status">
				{inWords(value)}
			</p>
			<Shown progress={value} />
		</div>
	);
}

/** A sentence for screen readers: one for each state, not for each event. */
function inWords(progress: Progress): string {
	switch (progress.state) {
		case 'none':
			return '';
		case 'sending':
			return 'Sending';
		case 'failed':
			return progress.reason;
		case 'responded':
			return `Responded with ${progress.response.status} ${progress.response.statusText}`;
		case 'streaming':
			return 'The stream is open';
		default:
			return `The stream has ended after ${progress.count} items`;
	}
}

function Shown({ progress }: { readonly progress: Progress }) {
	if (progress.state === 'none') return null;
	if (progress.state === 'sending') return <p class="note">Sending ...</p>;
	if (progress.state === 'failed') return <p class="problem">{progress.reason}</p>;
	const { response } = progress;
	return (
		<>
			<ResponseHead response={response} />
			{progress.state === 'responded' ? (
				<ResponseBody response={response} />
			) : (
				<Stream progress={progress} />
			)}
			<Branch kind="headers-branch" isOpen={false} head={`${response.headers.length} headers`}>
				{() => (
					<dl class="headers plain">
						{response.headers.map(([name, value]) => (
							<div key={name}>
								<dt>
									<code>{name}</code>
								</dt>
								<dd>
									<code>{value}</code>
								</dd>
							</div>
						))}
					</dl>
				)}
			</Branch>
		</>
	);
}

function ResponseHead({ response }: { readonly response: HttpResult }): JSX.Element {
	const { status, statusText, durationMs, body } = response;
	return (
		<p class="response-head">
			<span class={status < 400 ? 'status good' : 'status bad'}>
				{status} {statusText}
			</span>
			<span class="note">
				{Math.round(durationMs)} ms
				{body !== '' && `, ${new Blob([body]).size.toLocaleString('en')} bytes`}
			</span>
		</p>
	);
}

function ResponseBody({ response }: { readonly response: HttpResult }): JSX.Element {
	if (response.body === '') return <p class="note">Without a body.</p>;
	if (!isText(response.mediaType))
		return <p class="note">Not shown: the response is {response.mediaType}.</p>;
	const json = parsed(response.body);
	const text = laidOut(response.body);
	return (
		<>
			{response.mediaType.startsWith('application/problem+json') && isObject(json) && (
				<ProblemDocument json={json} />
			)}
			<TokenFound json={json} />
			<div class="block-with-copy">
				{/* The keyboard scrolls the focused element. */}
				{/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls */}
				<section class="block" tabIndex={0} aria-label="Body of the response">
					<JsonText text={text} />
				</section>
				<CopyButton text={text} what="the body of the response" />
			</div>
		</>
	);
}

const isText = (mediaType: string): boolean =>
	mediaType === '' ||
	/^text\/|[/+](?:json|xml|yaml|javascript|x-www-form-urlencoded)\b/.test(mediaType);

/** A problem response with the errors of each field (RFC 9457). */
function ProblemDocument({ json }: { readonly json: JsonObject }): JSX.Element {
	const issues = listOf(json.errors).map(objectOf);
	return (
		<div class="problem">
			<p>
				<strong>{textOf(json.title)}</strong>
			</p>
			{issues.length === 0 && textOf(json.detail) !== '' && <p>{textOf(json.detail)}</p>}
			{issues.length > 0 && (
				<ul>
					{issues.map((issue) => (
						<li key={`${textOf(issue.path)} ${textOf(issue.message)}`}>
							<code>{textOf(issue.path) || '/'}</code> {textOf(issue.message)}
						</li>
					))}
				</ul>
			)}
		</div>
	);
}

/** Offers to use a token in the response, so that nobody has to copy it after signing in. */
function TokenFound({ json }: { readonly json: Json | undefined }) {
	// GraphQL returns its results by field, in `data`.
	const responses = [json, ...Object.values(objectOf(objectOf(json).data))].map(objectOf);
	const tokens = responses.flatMap((one) => TOKEN_FIELDS.map((field) => one[field]));
	const found = tokens.map(textOf).find((text) => text !== '') ?? '';
	if (found === '') return null;
	return (
		<p class="offer">
			{token.value === found ? (
				'Its token is the one that requests carry now.'
			) : (
				<button
					type="button"
					onClick={() => {
						token.value = found;
					}}
				>
					Use its token from now on
				</button>
			)}
		</p>
	);
}

type Streaming = Extract<Progress, { readonly events: readonly ServerEvent[] }>;

const STATES: Readonly<Record<Streaming['state'], string>> = {
	streaming: 'open',
	ended: 'ended',
	stopped: 'stopped here',
	broken: 'broken off',
};

function Stream({ progress }: { readonly progress: Streaming }): JSX.Element {
	const { events, count, state } = progress;
	const first = count - events.length + 1;
	const latest = events.map((event, index) => ({ event, number: first + index })).toReversed();
	return (
		<>
			<p class="note">
				{count === 1 ? '1 item' : `${count} items`}, {STATES[state]}
				{count > 1 && ', the latest first'}
				{first > 1 && `; ${events.length} are shown`}
			</p>
			<ol class="events" reversed start={count}>
				{latest.map(({ event, number }) => (
					<li key={number} class="block">
						<p class="note">
							{number}
							{event.name !== 'message' && <strong> {event.name}</strong>}
						</p>
						<JsonText text={laidOut(event.data)} />
					</li>
				))}
			</ol>
		</>
	);
}
