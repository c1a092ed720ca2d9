import type { JSX } from 'preact';
import type { PossibleResponse } from '../../document/api.ts';
import type { JsonObject } from '../../document/json.ts';
import { Branch } from './branch.tsx';
import { SchemaTree } from './schema-tree.tsx';
import type { OperationProps } from './try-it.tsx';
import { Words } from './words.tsx';

/** The possible responses of an operation. Successful ones are open at first. */
export function Responses({
	operation: { responses },
	api: { document },
}: OperationProps): JSX.Element {
	return (
		<section aria-labelledby="responses">
			<h2 id="responses">Responses</h2>
			<div class="responses">
				{responses.map((response) => (
					<Branch
						key={response.status}
						kind="response"
						isOpen={response.status.startsWith('2')}
						head={<ResponseHead response={response} />}
					>
						{() => <ResponseBody response={response} document={document} />}
					</Branch>
				))}
			</div>
		</section>
	);
}

function ResponseHead({ response }: { readonly response: PossibleResponse }): JSX.Element {
	const { status, description } = response;
	const kind = /^[23]/.test(status) ? 'good' : 'bad';
	return (
		<>
			<span class={`status ${kind}`}>{status}</span>{' '}
			<span class="response-description">
				<Words text={description.replaceAll('`, `', '` `')} />
			</span>
		</>
	);
}

function ResponseBody({
	response,
	document,
}: {
	readonly response: PossibleResponse;
	readonly document: JsonObject;
}): JSX.Element {
	const { mediaType, schema, headers } = response;
	return (
		<div class="response-body">
			{mediaType === undefined ? (
				<p class="note">Without a body.</p>
			) : (
				<p class="note">
					<code>{mediaType}</code>
					{mediaType === 'text/event-stream' && ', each event with one value:'}
				</p>
			)}
			{schema !== undefined && <SchemaTree schema={schema} document={document} use="response" />}
			{headers.length > 0 && (
				<dl class="headers">
					{headers.map(({ name, description }) => (
						<div key={name}>
							<dt>
								<code>{name}</code>
							</dt>
							<dd>
								<Words text={description} />
							</dd>
						</div>
					))}
				</dl>
			)}
		</div>
	);
}
