import { expect } from 'chai';
import * as z from 'zod/mini';
import { maskSource } from '../../../kit/source/source-mask.js';
import { FieldComments, fieldTable } from './field-table.js';

describe('a field table', () => {
  const schema = z.object({ name: z.string(), ports: z.optional(z.array(z.object({ port: z.nullable(z.number()) }))) });
  const source = `z.object({
  /**
   * Wrapped over
   * two lines.
   */
  name: z.string(),
  /** The ports. */
  ports: z.optional(z.array(z.object({
    /** One port. */
    port: z.nullable(z.number()),
  }))),
});
`;
  const render = (text: string): string => {
    const comments = new FieldComments([{ text, ...maskSource(text) }]);
    return fieldTable(schema, { comments, links: new Map(), looseObjectLink: '' });
  };

  it('combines the types of a schema with the doc comments in its source', () => {
    expect(render(source).split('\n').slice(2, -1)).to.deep.equal([
      '| `name` | string | Wrapped over two lines. |',
      '| `ports` | array of object, optional | The ports. |',
      '| `ports[].port` | number, nullable | One port. |',
    ]);
  });

  it('fails if a field has no doc comment', () => {
    expect(() => render(source.replace('/** The ports. */', ''))).to.throw('the field ports has no doc comment');
    expect(() => render(source.replace('/** One port. */', ''))).to.throw('the field ports[].port has no doc comment');
  });

  it('fails if the source of a schema is ambiguous', () => {
    expect(() => render(source + source.replace('One port', 'Another port'))).to.throw('several schemas');
  });
});
