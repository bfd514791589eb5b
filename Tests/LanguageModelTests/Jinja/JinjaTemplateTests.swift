import Testing

@testable import LanguageModel

/// What is expected here is what jinja2 writes, set up as transformers does; `Scripts/parity templates` holds hundreds of published
/// templates against it.
@Suite("Jinja templates")
struct JinjaTemplateTests {
    private static var values: [String: JinjaValue] {
        [
            "name": .text("é <b>"), "none_here": .none, "numbers": .list([.integer(3), .integer(1), .integer(2)]),
            "person": .mapping(JinjaMapping([(.text("name"), .text("Ada")), (.text("items"), .integer(2))])),
        ]
    }

    private static func text(_ template: String) throws(JinjaFault) -> String { try JinjaTemplate(template).render(values).string }

    @Test(
        "white space goes where transformers lets it go",
        arguments: [
            ("a\n  {% if true %}\n  b\n  {% endif %}\nc\n", "a\n  b\nc"), ("a {%- if true -%} b {%- endif %} c", "ab c"),
            ("a\n  {{ 1 }}\nb", "a\n  1\nb"), ("a\n  {{- 1 -}}\n b", "a1b"), ("a\r\n{# x #}\r\nb\r\n", "a\nb"),
            ("a\n  {%+ if true +%}\nb{% endif %}", "a\n  \nb"), ("{#-#}\na", "a"), ("{% raw %}{{ a }}{% endraw %}\n!", "{{ a }}!"),
            ("x {% set a = 1 %}\n{{ a }}", "x 1"), ("\n\n", "\n"),
        ])
    func space(template: String, expected: String) throws { #expect(try Self.text(template) == expected) }

    @Test(
        "values are computed and written as in Python",
        arguments: [
            ("7 // -2, 7 % -2, 7 / 2, 2 ** 3, -3 + 1.5", "(-4, -1, 3.5, 8, -1.5)"), ("1 < 2 < 3 and not 3 in numbers[1:]", "True"),
            ("'a' ~ 1 ~ none", "a1None"), ("'ab' * 2 + 'c'", "ababc"), ("numbers[::-1]", "[2, 1, 3]"), ("'hello'[-3:-1]", "ll"),
            ("numbers[9] is defined or person.age is defined", "False"), ("person.items is mapping, person['items']", "(False, 2)"),
            ("person", "{'name': 'Ada', 'items': 2}"), ("(1,)", "(1,)"), ("[\"it's\", 'a\\n', 1.0, true]", #"["it's", 'a\n', 1.0, True]"#),
            ("1 if false", ""), ("missing or 'x'", "x"), ("missing == other", "True"), ("1 == true and 1.0 == 1", "True"),
            ("'a' in person and 'x' not in 'abc'", "False"), ("-2|abs", "2"), ("'%s' if numbers|length == 3 else 'b'", "%s"),
            ("dict(a=1, **{'b': 2})", "{'a': 1, 'b': 2}"), ("0.1 + 0.2", "0.30000000000000004"), ("1e100", "1e+100"),
        ])
    func expressions(expression: String, expected: String) throws { #expect(try Self.text("{{ \(expression) }}") == expected) }

    @Test(
        "filters, tests and methods do what Python's do",
        arguments: [
            ("' a b '|trim|upper|replace('A', 'x')", "x B"), ("numbers|sort|join('-')", "1-2-3"),
            ("numbers|map('string')|list", "['3', '1', '2']"),
            ("numbers|select('gt', 1)|list|length", "2"),
            ("[person]|selectattr('name', 'equalto', 'Ada')|map(attribute='items')|first", "2"),
            ("person|tojson", #"{"name": "Ada", "items": 2}"#), ("person|tojson(indent=2)", "{\n  \"name\": \"Ada\",\n  \"items\": 2\n}"),
            ("name|tojson(ensure_ascii=true)", #""\u00e9 <b>""#), ("person|dictsort|first", "('items', 2)"),
            ("none_here|default('d')", "None"),
            ("none_here|default('d', true)", "d"), ("missing|default('d')", "d"), ("'3.7'|int + '2'|float", "5.0"), ("'x'|int", "0"),
            ("'a\nb'|indent(2)", "a\n  b"), ("'one two'|capitalize, 'one two'|title", "('One two', 'One Two')"),
            ("' a  b '.split(), 'a,b,c'.split(',', 1)", "(['a', 'b'], ['a', 'b,c'])"),
            ("'xxaxx'.strip('x'), 'ab'.startswith('a')", "('a', True)"),
            ("'{}-{n}'.format(1, n=2)", "1-2"), ("person.get('x', 5), person.get('x')", "(5, None)"),
            ("'<a>'|safe + '<b>'", "<a>&lt;b&gt;"),
            ("missing is undefined, name is string, numbers is iterable, person is mapping, 1 is number", "(True, True, True, True, True)"),
            ("false is sameas false, none is none, 3 is odd, 3 is divisibleby 3", "(True, True, True, True)"),
            ("strftime_now('%d %b %Y')", "26 Jul 2024"),
        ])
    func functions(expression: String, expected: String) throws { #expect(try Self.text("{{ \(expression) }}") == expected) }

    @Test(
        "tags do what jinja2's do, with names set in a loop gone after it",
        arguments: [
            (
                "{% for n in numbers if n > 1 %}{{ loop.index }}/{{ loop.length }}:{{ n }}{{ ',' if not loop.last }}{% endfor %}",
                "1/2:3,2/2:2"
            ),
            ("{% for a in [] %}x{% else %}none{% endfor %}", "none"),
            ("{% set x = 1 %}{% for a in [1] %}{% set x = 2 %}{% endfor %}{{ x }}", "1"),
            ("{% set n = namespace(x=1) %}{% for a in [1, 2] %}{% set n.x = n.x + a %}{% endfor %}{{ n.x }}", "4"),
            ("{% for a in [1, 2, 3, 4] %}{% if a == 2 %}{% continue %}{% elif a == 4 %}{% break %}{% endif %}{{ a }}{% endfor %}", "13"),
            ("{% macro m(a, b=a + 1) %}[{{ a }}{{ b }}{{ c }}]{% endmacro %}{{ m(1) }}{{ m(1, b=5) }}{{ m(a=3) }}", "[12][15][34]"),
            ("{% set a, b = 1, 2 %}{% for k, v in {'x': a}.items() %}{{ k }}{{ v }}{{ b }}{% endfor %}", "x12"),
            ("{% set x %} a {{ 1 }}{% endset %}{{ x|trim }}", "a 1"), ("{% set x | upper %}a{% endset %}{{ x }}", "A"),
            ("{% generation %}{% set y = 1 %}{{ y }}{% endgeneration %}{{ y }}", "1"), ("{% with a = 1 %}{{ a }}{% endwith %}{{ a }}", "1"),
            ("{% filter upper %}a{% endfilter %}", "A"), ("{% macro f(n) %}{{ n }}{{ f(n - 1) if n }}{% endmacro %}{{ f(3) }}", "3210"),
        ])
    func tags(template: String, expected: String) throws { #expect(try Self.text(template) == expected) }

    @Test(
        "what is no template, or not supported, is refused with its line",
        arguments: [
            ("\n{% include 'x' %}", 2, "include"), ("{{ 'a' }}\n\n{{ 1 | nofilter }}", 3, "nofilter"), ("{% if a %}", 1, "endif"),
            ("{{ a", 1, "}}"),
            ("{{ 'a }}", 1, "string"), ("a\n{{ ) }}", 2, ")"), ("{% for a in b recursive %}{% endfor %}", 1, "recursive"),
            ("{{ 1 is nothing }}", 1, "nothing"),
            ("{% set a = 1 %}\n{{ missing.part }}", 2, "missing"), ("{{ 'a' + 1 }}", 1, "a string + a number"),
            ("{{ numbers.append(1) }}", 1, "append"),
            ("{{ ''.__class__.x }}", 1, "__class__"), ("{{ 1 // 0 }}", 1, "zero"), ("{{ none|length }}", 1, "none"),
            ("{{ missing() }}", 1, "missing"),
            ("{{ 9223372036854775807 + 1 }}", 1, "overflow"), ("{% set person.x = 1 %}", 1, "namespace"), ("{{ '%d' % 1 }}", 1, "%"),
        ])
    func faults(template: String, line: Int, word: String) {
        let fault = #expect(throws: JinjaFault.self) { _ = try Self.text(template) }
        #expect(fault?.line == line && fault?.reason.contains(word) == true && fault?.kind != .refused, "\(String(describing: fault))")
    }

    @Test("a template can refuse a conversation in its own words")
    func refusal() {
        let fault = JinjaFault(kind: .refused, line: 2, reason: "roles must alternate")
        #expect(throws: fault) { _ = try Self.text("\n{{ raise_exception('roles must alternate') }}") }
    }

    @Test(
        "steps, sizes and nesting are bounded",
        arguments: [
            "{% for a in range(100000) %}{% for b in range(100000) %}{% endfor %}{% endfor %}", "{{ 'a' * 1000000000000 }}",
            "{% set n = namespace(x='aaaaaaaa') %}{% for i in range(99) %}{% set n.x = n.x + n.x %}{% endfor %}", "{{ range(10000000) }}",
            "{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}", String(repeating: "(", count: 9000),
            String(repeating: "{% if a %}", count: 9000),
            "{{ " + String(repeating: "not ", count: 9000) + "1 }}", "{{ " + String(repeating: "-", count: 9000) + "1 }}",
            "{% set n = namespace(x='a') %}{% for i in range(99) %}{% set n.x = n.x|replace('a', 'aaaaaaaaaa') %}{% endfor %}",
            "{{ 10 ** 10 ** 10 }}", "{{ 2 ** 9223372036854775807 }}", "{{ 'a' * 9223372036854775807 }}",
            "{% set n = namespace(x=1) %}{% for i in range(99999) %}{% set n.x = [n.x] %}{% endfor %}",
            "{% set n = namespace(x=1) %}{% for i in range(99) %}{% set n.x = {'a': n.x, 'b': n.x} %}{% endfor %}{{ n.x }}",
            "{% set t = 'a' * 4000000 %}{% for i in range(99999) %}{{ t.find(t[1:] + 'b') }}{% endfor %}",
            "{% set t = 'a' * 4000000 %}{{ [t, t, t, t, t, t, t, t, t, t, t, t]|join(t) }}", String(repeating: "a", count: 2_000_000),
            "{{ ('a,' * 100000).split(',')|tojson(indent=1000) }}",
        ])
    func bounds(template: String) {
        #expect(throws: JinjaFault.self) { _ = try Self.text(template.hasPrefix("(") ? "{{ \(template)" : template) }
    }

    @Test("long sums and many branches are no nesting")
    func long() throws {
        #expect(try Self.text("{{ 0" + String(repeating: " + 1", count: 2000) + " }}") == "2000")
        #expect(try Self.text("{% if 0 %}" + String(repeating: "{% elif 0 %}", count: 2000) + "{% else %}a{% endif %}") == "a")
    }

    @Test("each character keeps its writer, whatever is done to it")
    func origins() throws {
        let message = TracedText(" Said ", by: .message)
        let template =
            "{% set t = 'a' + m|trim|upper + 'b' %}{{ t.replace('I', 'i')[1:] }}|{{ m|tojson }}|{{ [m]|join('-') }}{{ {'k': m} }}"
        let written = try JinjaTemplate(template).render(["m": .text(message)])
        #expect(written.string == #"SAiDb|" Said "| Said {'k': ' Said '}"#)
        let said = written.units.filter { TracedText.origin($0) == .message }
        #expect(TracedText(said).string == "SAD Said  Said  Said ")
    }
}
