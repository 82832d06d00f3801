// Renders the book's Markdown, with players for its commands and links that lead to the pages of the course.

import { Marked, Renderer, type Token } from 'marked';
import { useMemo } from 'preact/hooks';
import { FRAME_PREFIX } from '../state/address-bar.ts';
import { embeddedBy, playOf, ROOT, texts } from './content.ts';

/** A heading's anchor, as GitHub and mdBook make it. */
export const anchorOf = (heading: string) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

const escaped = (text: string) => text.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);

/** Renders a link of `page`. The course lacks most of the manual, so a link there becomes a reference to its file. */
function linkFrom(page: string, href: string, label: string): string {
  const { protocol, pathname, hash } = new URL(href, `file:///book/src/${page}.md`);
  if (protocol !== 'file:') return `<a href="${escaped(href)}" target="_blank" rel="noreferrer">${label}</a>`;
  const target = pathname.replace(/^\/book\/src\/(.*)\.md$/, '$1');
  if (!(target in texts))
    return `<cite>${label}</cite> <small>(${escaped(pathname.slice(1))} in Squall's sources)</small>`;
  const kind = target === 'glossary' && hash ? ' class="c-term"' : '';
  return `<a href="${escaped(`${ROOT}${target}.html${hash}`)}"${kind}>${label}</a>`;
}

function htmlOf(page: string, tokens: Token[]): string {
  let players = 0;
  const marked = new Marked({
    renderer: {
      heading({ depth, text, tokens }) {
        return `<h${depth} id="${anchorOf(text)}">${this.parser.parseInline(tokens)}</h${depth}>`;
      },
      link({ href, tokens }) {
        return linkFrom(page, href, this.parser.parseInline(tokens));
      },
      table(token) {
        return `<div class="c-table" tabindex="0">${Renderer.prototype.table.call(this, token)}</div>`;
      },
      codespan({ text }) {
        const play = playOf(text);
        return play ? `<a href="${escaped(`${play.url}#${play.fragment}`)}"><code>${escaped(text)}</code></a>` : false;
      },
      code(token) {
        const play = embeddedBy(token);
        // The keyboard must be able to scroll a wide block or table.
        if (!play) return Renderer.prototype.code.call(this, token).replace('<pre>', '<pre tabindex="0">');
        const url = escaped(`${play.url}#${play.fragment}&embed`);
        players += 1;
        const name = escaped(`${FRAME_PREFIX}${location.pathname} ${players} ${play.scenario}`);
        return `<div class="c-player"><iframe loading="lazy" name="${name}" src="${url}" title="Player: ${play.scenario}"></iframe>
          <code>${escaped(token.text)}</code></div>`;
      },
    },
  });
  return marked.parser(tokens);
}

/** Some tokens of the book's `page`. */
export function Markdown({ page, tokens }: { page: string; tokens: Token[] }) {
  const html = useMemo(() => htmlOf(page, tokens), [page, tokens]);
  // The text is Squall's own book, compiled into the program.
  return <div class="c-prose" dangerouslySetInnerHTML={{ __html: html }} />;
}
