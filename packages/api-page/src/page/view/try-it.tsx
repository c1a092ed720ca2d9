import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Api, Operation } from '../../document/api.ts';
import { curlLine, flotillaLine } from '../request/command-lines.ts';
import { inputOf, keyOf, problemsOf, requestOf } from '../request/request.ts';
import { trialOf } from '../state/trial.ts';
import { CopyButton } from './copy-button.tsx';
import { BodyField, ParameterField } from './fields.tsx';
import { Outcome } from './outcome.tsx';
import { SendButtons } from './send-buttons.tsx';
import { TokenWanted } from './token-wanted.tsx';

export interface OperationProps {
	readonly operation: Operation;
	readonly api: Api;
}

/** A form that calls the operation, the response, and the same call for a terminal. */
export function TryIt({ operation, api }: OperationProps): JSX.Element {
	const trial = trialOf(operation, api);
	const form = useRef<HTMLFormElement>(null);
	const [rejections, setRejections] = useState(0);
	useLayoutEffect(() => {
		if (rejections > 0) focusFirstProblem(form.current);
	}, [rejections]);
	const inputs = trial.inputs.value;
	const problems = problemsOf(operation, inputs);
	const request = requestOf(operation, inputs, api.document);
	const submit = (event: SubmitEvent): void => {
		event.preventDefault();
		trial.wasTried.value = true;
		if (problems.size === 0) void trial.sender.send(request, operation.scopes !== undefined);
		else setRejections((count) => count + 1);
	};
	return (
		<section class="try-it" aria-labelledby="try-it">
			<h2 id="try-it" tabIndex={-1}>
				Try it
			</h2>
			<form ref={form} noValidate onSubmit={submit}>
				{operation.parameters.map((parameter) => (
					<ParameterField
						key={keyOf(parameter)}
						parameter={parameter}
						trial={trial}
						document={api.document}
						problem={problems.get(keyOf(parameter))}
					/>
				))}
				{operation.body !== undefined && <BodyField trial={trial} problem={problems.get('body')} />}
				{operation.scopes !== undefined && <TokenWanted api={api} />}
				<SendButtons sender={trial.sender} />
			</form>
			<Outcome progress={trial.sender.progress} />
			<CommandLines operation={operation} api={api} />
		</section>
	);
}

function focusFirstProblem(form: HTMLFormElement | null): void {
	form?.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus();
}

function CommandLines({ operation, api }: OperationProps): JSX.Element {
	const inputs = trialOf(operation, api).inputs.value;
	const request = requestOf(operation, inputs, api.document);
	const withToken = operation.scopes !== undefined;
	const isStream = operation.responses.some(({ mediaType }) => mediaType === 'text/event-stream');
	const curl = curlLine(request, location.origin, {
		tokenSource: withToken ? api.tokenSource : undefined,
		isStream,
	});
	const input = inputOf(operation, inputs, api.document);
	const flotilla = flotillaLine(operation, input, { ...request, origin: location.origin });
	return (
		<section class="lines" aria-labelledby="terminal">
			<h3 id="terminal">In a terminal</h3>
			<Line text={curl} what="the line for curl" />
			<Line text={flotilla} what="the line for flotilla call" />
			{withToken && (
				<p class="note">
					<code>$TOKEN</code> holds the token there.
				</p>
			)}
		</section>
	);
}

function Line({ text, what }: { readonly text: string; readonly what: string }): JSX.Element {
	return (
		<div class="line">
			<code>{text}</code>
			<CopyButton text={text} what={what} />
		</div>
	);
}
