import type { ComponentChildren } from 'preact';
import type { Failure } from '../connection/failure.ts';
import { isUnavailable } from '../connection/presence.ts';

interface NoticeProps {
	readonly tone: 'plain' | 'good' | 'warn' | 'bad';
	readonly title: string;
	readonly children?: ComponentChildren;
}

export function Notice({ tone, title, children }: NoticeProps) {
	return (
		<div class={`notice ${tone}`}>
			<strong>{title}</strong>
			{children}
		</div>
	);
}

interface FailureNoticeProps {
	readonly failure: Failure | undefined;
	readonly onRetry?: () => void;
}

/** Shows a failure, unless the banner at the top already says that the shop is unreachable. */
export function FailureNotice({ failure, onRetry }: FailureNoticeProps) {
	if (failure === undefined || (failure.kind === 'unavailable' && isUnavailable.value)) return null;
	const { text, requestId, fields = {} } = failure;
	const problems = Object.entries(fields).map(([field, problem]) => `${field}: ${problem}`);
	return (
		<div role="alert">
			<Notice tone="bad" title={text}>
				{problems.length > 0 && <p>{problems.join('; ')}</p>}
				{requestId !== undefined && <p class="fine">Request {requestId}</p>}
				{onRetry !== undefined && (
					<button type="button" class="button" onClick={onRetry}>
						Try again
					</button>
				)}
			</Notice>
		</div>
	);
}
