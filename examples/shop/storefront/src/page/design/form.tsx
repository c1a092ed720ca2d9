import { isDeclaredError } from 'flotilla/client';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { newKey } from '../basket/place-order.ts';
import { type Failure, failureOf } from '../connection/failure.ts';
import { FailureNotice } from './notice.tsx';

interface FormProps {
	/** The text of the button. */
	readonly action: string;
	/** @param input Returns the text of a field. */
	readonly send: (input: (field: string) => string, idempotencyKey: string) => Promise<void>;
	/** The fields, which show their own problems. */
	readonly children: (failure: Failure | undefined) => ComponentChildren;
}

/** Sends its fields once, in spite of double clicks and lost responses, and empties them after a success. */
export function Form({ action, send, children }: FormProps) {
	const [failure, setFailure] = useState<Failure>();
	const form = useRef<HTMLFormElement>(null);
	const isSending = useRef(false);
	const idempotencyKey = useRef(newKey());
	const renewKey = (): void => {
		idempotencyKey.current = newKey();
	};
	useLayoutEffect(() => {
		form.current?.querySelector<HTMLElement>('[aria-invalid=true]')?.focus();
	}, [failure]);

	const submit = async (fields: HTMLFormElement): Promise<void> => {
		if (isSending.current) return;
		isSending.current = true;
		const data = new FormData(fields);
		try {
			await send((field) => String(data.get(field)), idempotencyKey.current);
			fields.reset();
			setFailure(undefined);
			renewKey();
		} catch (error) {
			setFailure(failureOf(error));
			// The shop would repeat a rejection for its key, also after the reason is gone.
			if (isDeclaredError(error)) renewKey();
		} finally {
			isSending.current = false;
		}
	};
	return (
		<form
			ref={form}
			class="card"
			noValidate
			onInput={renewKey}
			onSubmit={(event) => {
				event.preventDefault();
				void submit(event.currentTarget);
			}}
		>
			{failure?.fields === undefined && <FailureNotice failure={failure} />}
			{children(failure)}
			<button type="submit" class="button main" onClick={ignoreRepeatedClick}>
				{action}
			</button>
		</form>
	);
}

/** A fast response arrives between the two clicks of a double click. */
function ignoreRepeatedClick(event: MouseEvent): void {
	if (event.detail > 1) event.preventDefault();
}
