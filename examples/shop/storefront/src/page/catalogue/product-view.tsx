import type { Product } from '@shop/contracts';
import { quantityOf } from '../basket/basket.ts';
import { addToBasket, basket } from '../basket/kept-basket.ts';
import { products, views } from '../connection/clients.ts';
import { useLoaded } from '../connection/loaded.ts';
import { FailureNotice } from '../design/notice.tsx';
import { counted, money, stock, stockProblem } from '../design/numbers.ts';
import { MessagePage, Page } from '../layout/page.tsx';
import { catalogueAddress } from './catalogue-view.tsx';
import { ProductPicture } from './product-line.tsx';

export function ProductView({ sku }: { readonly sku: string }) {
	const { value, failure, retry } = useLoaded(
		(signal) => products.get({ sku }, { signal, consistency: 'eventual' }),
		sku,
	);
	if (value !== undefined) return <Details product={value} />;
	if (failure?.kind === 'rejected') {
		return (
			<MessagePage title="Product not found" href="/" action="See all products">
				The shop does not sell {sku}.
			</MessagePage>
		);
	}
	return <main>{failure && <FailureNotice failure={failure} onRetry={retry} />}</main>;
}

function Details({ product }: { readonly product: Product }) {
	const { sku, name, price, available, category = '', description } = product;
	const viewed = useLoaded((signal) => views.countView({ sku }, { signal }), sku).value;
	const inBasket = quantityOf(basket.value, sku);
	return (
		<Page title={name} class="product">
			<nav aria-label="Category">
				<a href="/">All products</a> /{' '}
				<a href={catalogueAddress({ query: '', category })}>{category}</a>
			</nav>
			<ProductPicture sku={sku} name={name} />
			<div class="details">
				<p class="lead">{description}</p>
				<p class="price">{money(price.amountMinor)}</p>
				<p class="fine">
					{stock(available)}
					{viewed && ` · ${counted(viewed.views, 'view')}`}
				</p>
				{available > 0 && (
					<button type="button" class="button main" onClick={() => addToBasket(product)}>
						Add to basket
					</button>
				)}
				{inBasket > 0 && (
					<p>
						{counted(inBasket, 'item')} in your basket. <a href="/basket">See basket</a>
					</p>
				)}
				<p class="problem">{stockProblem(available, inBasket)}</p>
			</div>
		</Page>
	);
}
