import { useEffect, useState } from 'preact/hooks';
import { AccountView } from '../account/account-view.tsx';
import { customer, hasExpired } from '../account/session.ts';
import { loadProducts } from '../catalogue/load-products.ts';
import { ProductLine } from '../catalogue/product-line.tsx';
import { wallets } from '../connection/clients.ts';
import type { Failure } from '../connection/failure.ts';
import { useLoaded } from '../connection/loaded.ts';
import { isUnavailable, returns } from '../connection/presence.ts';
import { Amount } from '../design/amount.tsx';
import { FailureNotice, Notice } from '../design/notice.tsx';
import { counted, money, stockProblem } from '../design/numbers.ts';
import { MessagePage, Page } from '../layout/page.tsx';
import { type Basket, pieces, QUANTITY_MAX, withQuantity } from './basket.ts';
import { basket, changeBasket } from './kept-basket.ts';
import { checkout, placeOrder } from './place-order.ts';

export function BasketView() {
	if (checkout.openFor(customer.value ?? '')?.isUnsure) return <UnconfirmedOrder />;
	if (basket.value.length > 0) return <FilledBasket />;
	if (hasExpired.value) return <AccountView />;
	return (
		<MessagePage title="Your basket is empty" href="/" action="See all products">
			Products that you add stay here until you order.
		</MessagePage>
	);
}

/**
 * Sends an order without a response again: after a reload, when the shop is back, and on request.
 */
function UnconfirmedOrder() {
	const [failure, setFailure] = useState<Failure>();
	const isPlacing = checkout.isPlacing.value;
	const ask = async (): Promise<void> => setFailure(await placeOrder());
	useEffect(() => void ask(), [returns.value]);
	return (
		<Page title="Did your order arrive?" class="narrow">
			<Notice tone="warn" title="Your order was sent, but no response came back">
				<p>Asking again is safe. The shop recognises the order and places it once.</p>
				<button type="button" class="button" aria-disabled={isPlacing} onClick={() => void ask()}>
					{isPlacing ? 'Asking …' : 'Ask again'}
				</button>
			</Notice>
			<FailureNotice failure={failure} />
		</Page>
	);
}

function FilledBasket() {
	const skus = basket.value.map(({ product }) => product.sku);
	const { value: products } = useLoaded((signal) => loadProducts(skus, signal), skus.join());
	// Prices and stock may have changed since the products were added.
	const lines = basket.value.map(({ product, quantity }) => ({
		product: products?.get(product.sku) ?? product,
		quantity,
	}));
	return (
		<Page title="Basket" class="with-aside">
			<ul class="lines" aria-label="Products in your basket">
				{lines.map((line) => (
					<BasketLine key={line.product.sku} {...line} />
				))}
			</ul>
			<Summary lines={lines} />
		</Page>
	);
}

function BasketLine({ product, quantity }: Basket[number]) {
	const { sku, name, price, available } = product;
	const change = (to: number): void => changeBasket((before) => withQuantity(before, product, to));
	/** The text of the field until it is a quantity. On its way to 1500, it must not become 150. */
	const [draft, setDraft] = useState<{ readonly text: string; readonly isValid: boolean }>();
	const isInvalid = draft?.isValid === false;
	const remove = (): void => {
		change(0);
		// The focused button is gone.
		document.querySelector<HTMLElement>('h1')?.focus();
	};
	return (
		<ProductLine sku={sku} name={name} detail={`${money(price.amountMinor)} each`}>
			<input
				type="number"
				class="quantity"
				aria-label={`Quantity of ${name}`}
				min={1}
				max={QUANTITY_MAX}
				required
				value={draft?.text ?? quantity}
				aria-invalid={isInvalid}
				aria-describedby={`${sku}-problem`}
				onInput={({ currentTarget: { validity, value } }) =>
					setDraft({ text: value, isValid: validity.valid })
				}
				onChange={({ currentTarget: { validity, value } }) => {
					if (!validity.valid) return;
					change(Number(value));
					setDraft(undefined);
				}}
			/>
			<p class="price">{money(price.amountMinor * quantity)}</p>
			<button type="button" class="link" aria-label={`Remove ${name}`} onClick={remove}>
				Remove
			</button>
			<p id={`${sku}-problem`} class="problem">
				{isInvalid
					? `Enter a whole number from 1 to ${QUANTITY_MAX}.`
					: stockProblem(available, quantity)}
			</p>
		</ProductLine>
	);
}

function Credit({ totalMinor }: { readonly totalMinor: number }) {
	const { value } = useLoaded((signal) => wallets.get(undefined, { signal }), '');
	const creditMinor = Math.min(totalMinor, value?.balance.amountMinor ?? 0);
	if (creditMinor === 0) return null;
	return (
		<div>
			<Amount label="Gift credit" amountMinor={-creditMinor} />
			<Amount label="To pay" amountMinor={totalMinor - creditMinor} />
		</div>
	);
}

function Summary({ lines }: { readonly lines: Basket }) {
	const [failure, setFailure] = useState<Failure>();
	const amounts = lines.map(({ product, quantity }) => product.price.amountMinor * quantity);
	const total = amounts.reduce((sum, amount) => sum + amount, 0);
	const isBlocked = isUnavailable.value || checkout.isPlacing.value;
	const order = async (): Promise<void> => {
		const invalid = document.querySelector<HTMLElement>('.quantity:invalid');
		if (invalid !== null) invalid.focus();
		else if (!isBlocked) setFailure(await placeOrder());
	};
	return (
		<section class="card" aria-label="Summary">
			<p class="total">
				<span>{counted(pieces(lines), 'item')}</span>
				<span class="price">{money(total)}</span>
			</p>
			{customer.value !== undefined && <Credit totalMinor={total} />}
			{customer.value === undefined ? (
				<a class="button main" href="/sign-in?next=/basket">
					Sign in to order
				</a>
			) : (
				<button
					type="button"
					class="button main"
					aria-disabled={isBlocked}
					onClick={() => void order()}
				>
					Place order
				</button>
			)}
			<p class="fine">
				{isUnavailable.value
					? 'You can order as soon as the shop responds.'
					: 'This is a demonstration: nothing is charged.'}
			</p>
			<FailureNotice failure={failure} />
		</section>
	);
}
