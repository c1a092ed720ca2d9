import type { Api, Operation } from '../../document/api.ts';
import { objectOf } from '../../document/json.ts';
import { flatten } from '../../document/schema.ts';
import { addressOf } from '../state/loaded-api.ts';
import { isAskingForToken, TOKEN_FIELDS, token, tokenState } from '../state/token.ts';
import { Words } from './words.tsx';

/** Says that an operation lacks a valid token, and where the visitor gets one. */
export function TokenWanted({ api }: { readonly api: Api }) {
	const hasToken = token.value !== '';
	if (api.tokenSource.cookie !== undefined || (hasToken && tokenState.value === 'set')) return null;
	const sources = api.tags.flatMap((tag) => tag.operations).filter((one) => givesToken(one, api));
	const hints = api.description.split(/\n\s*\n/).filter((paragraph) => /token/i.test(paragraph));
	return (
		<p class="note">
			It wants a token, and {hasToken ? `yours is ${tokenState.value}` : 'none is set'}.{' '}
			<button
				type="button"
				class="link"
				onClick={() => {
					isAskingForToken.value = true;
				}}
			>
				Set one
			</button>
			{sources.map((source, index) => (
				<span key={source.id}>
					{index === 0 ? ', or get one from ' : ' or '}
					<a href={addressOf(source)}>{source.id}</a>
				</span>
			))}
			. <Words text={hints.join(' ')} />
		</p>
	);
}

function givesToken({ scopes, responses }: Operation, { document }: Api): boolean {
	const fields = objectOf(flatten(responses[0]?.schema, document).properties);
	return scopes === undefined && TOKEN_FIELDS.some((field) => field in fields);
}
