/// The Python that runs inside sandboxes, handed to the interpreter on its command line.
///
/// Only plain data crosses between the two processes: a value keeps its content and loses its class. So an object whose `__eq__`
/// always agrees arrives as the plain value under it, or not at all.
enum PythonSources {
    /// The acknowledgement that the process of the program under test sends when it has the program, before it runs any of it.
    static let taken = Array("taken".utf8)

    /// The process of the program under test: it loads the program, then answers calls of its entry point, one line each.
    ///
    /// In: the entry point's name and the program's length in bytes on a line, the program, and then for each call a line with its number
    /// and its arguments as Python writes them. Out: `taken` when all of the program is there and none of it has run, then for each call
    /// the number, `R` and the result as JSON, or `E`, an exception's name and its message. Whatever the program does to this process, all
    /// that it can put on the line is data. Last, `leave` and the exit code to end with. Only built-in modules are imported, because
    /// imports take most of an interpreter's start-up time.
    static let program = #"""
        import posix, sys
        class NotPlain(Exception): pass
        def quoted(x):
            def units(c):
                n = ord(c)
                if n < 0x10000: return "\\u%04x" % n
                return "\\u%04x\\u%04x" % (0xD7C0 + (n >> 10), 0xDC00 + (n & 0x3FF))
            return '"' + "".join(c if " " <= c <= "~" and c not in '"\\' else units(c) for c in x) + '"'
        def number(x):
            if x != x: return "NaN"
            if x in (float("inf"), float("-inf")): return "Infinity" if x > 0 else "-Infinity"
            return float.__repr__(x)
        def text(x, depth=0):
            if depth > 40: raise NotPlain()
            if x is None: return "null"
            if x is True: return "true"
            if x is False: return "false"
            if isinstance(x, int): return int.__repr__(x)
            if isinstance(x, float): return number(float.__add__(x, -0.0))
            if isinstance(x, str): return quoted(str.__str__(x))
            if isinstance(x, complex): return '["complex",%s,%s]' % (number(x.real), number(x.imag))
            if isinstance(x, bytes): return '["bytes","%s"]' % bytes.hex(x)
            if isinstance(x, bytearray): return '["bytearray","%s"]' % bytearray.hex(x)
            if type(x) is range: return '["range",%d,%d,%d]' % (x.start, x.stop, x.step)
            for name, kind in (("list", list), ("tuple", tuple), ("set", set), ("frozenset", frozenset)):
                if isinstance(x, kind): return ",".join(['["%s"' % name] + [text(y, depth + 1) for y in kind.__iter__(x)]) + "]"
            if isinstance(x, dict):
                return ",".join(['["dict"'] + ["[%s,%s]" % (text(k, depth + 1), text(v, depth + 1)) for k, v in dict.items(x)]) + "]"
            raise NotPlain()
        def message(error):
            try: return "".join(c if " " <= c <= "~" else " " for c in str.__str__(str(error))[:200])
            except BaseException: return ""
        def serve():
            requests, replies = open(posix.dup(0), "rb"), posix.dup(1)
            null = posix.open("/dev/null", posix.O_RDWR)
            posix.dup2(null, 0); posix.dup2(2, 1); posix.close(null)
            names = {"__builtins__": {}, "nan": float("nan"), "inf": float("inf")}
            kinds = (set, frozenset, bytearray, range, bool, int, float, complex, str, bytes, list, tuple, dict)
            for kind in kinds: names[kind.__name__] = kind
            def answer(line):
                data = (line + "\n").encode("ascii", "backslashreplace")
                while data: data = data[posix.write(replies, data):]
            def call(number, body):
                try:
                    line = "R " + text(body())
                except BaseException as error:
                    name = type(error).__name__
                    line = "E " + (name if name.isidentifier() and len(name) < 60 else "Exception") + " " + message(error)
                answer(number + " " + line)
            leave = posix._exit
            if hasattr(sys, "set_int_max_str_digits"): sys.set_int_max_str_digits(0)
            answer("ready")
            header = requests.readline().decode()
            if not header: return
            entry, size = header.split()
            source = requests.read(int(size))
            if len(source) != int(size): return
            answer("taken")
            module = type(sys)("program")
            sys.modules["program"] = module
            def compiled(text):
                # What no Python is behind a program, a sentence or an example that was cut off, is left out with all that follows it.
                first = None
                while True:
                    try: return compile(text, "program.py", "exec"), first
                    except SyntaxError as error: first, place = first or error, error.lineno or 0
                    lines = text.split(b"\n")
                    starts = [n for n, line in enumerate(lines[:place]) if line and line[0] not in b" \t\r#)]}"]
                    if not starts or not starts[-1]: raise first
                    text = b"\n".join(lines[:starts[-1]])
            def load():
                code, fault = compiled(source)
                try: exec(code, module.__dict__)
                except EOFError:  # nobody types what input() waits for, and what was defined before it stands
                    if entry not in module.__dict__: raise
                if not callable(module.__dict__.get(entry)): raise fault or AttributeError()
            call("0", load)
            for line in requests:
                number, _, arguments = line.decode().partition(" ")
                if number == "leave": leave(int(arguments))
                def body():
                    values, named = eval(arguments, names)
                    return module.__dict__[entry](*values, **named)
                call(number, body)
        serve()
        posix._exit(0)
        """#

    /// The process of the tests: each order runs in a fork of it, which calls the program by way of Autodidact.
    ///
    /// In: an order as JSON, then the program's answers. Out: `C` with a call's arguments, `V` with the verdict, and `D` when the fork has
    /// ended. A test that fails on the program's result is the program's fault; a name that is not there, or a value that
    /// cannot be sent, is the tests'. Only if the tests are shown does a verdict state arguments, results and messages of exceptions.
    static let checker = #"""
        import builtins, json, math, os, sys
        if hasattr(sys, "set_int_max_str_digits"): sys.set_int_max_str_digits(0)
        class Fault(BaseException): pass
        class Broken(BaseException): pass
        class ProgramError(Exception): pass
        kinds = (set, frozenset, bytearray, range, bool, int, float, complex, str, bytes, list, tuple, dict)
        class Kind:  # a type as an argument, written by its name
            def __init__(self, kind): self.kind = kind
            def __repr__(self): return self.kind.__name__
        def plain(x, depth=0):
            if depth > 40: raise ValueError()
            if any(x is kind for kind in kinds): return Kind(x)
            if x is None or type(x) in (bool, int, float, str, bytes, bytearray, range): return x
            if type(x) is complex and math.isfinite(x.real) and math.isfinite(x.imag): return x
            for kind in (list, tuple, set, frozenset):
                if isinstance(x, kind): return kind(plain(y, depth + 1) for y in x)
            if isinstance(x, dict): return {plain(k, depth + 1): plain(v, depth + 1) for k, v in x.items()}
            for kind in (int, float, str):
                if isinstance(x, kind): return kind(x)
            raise ValueError()
        def value(x):
            if not isinstance(x, list): return x
            name, rest = x[0], x[1:]
            if name == "complex": return complex(float(rest[0]), float(rest[1]))
            if name == "bytes": return bytes.fromhex(rest[0])
            if name == "bytearray": return bytearray.fromhex(rest[0])
            if name == "range":
                if len(range(*rest)) > 100000: raise ValueError()
                return range(*rest)
            if name == "dict": return {value(k): value(v) for k, v in rest}
            return {"list": list, "tuple": tuple, "set": set, "frozenset": frozenset}[name](value(y) for y in rest)
        def spelled(x):  # as repr, but sets are sorted, so that a message does not depend on hash randomisation
            if isinstance(x, (set, frozenset)) and x: return "{" + ", ".join(sorted(map(spelled, x))) + "}"
            if isinstance(x, dict): return "{" + ", ".join(spelled(k) + ": " + spelled(v) for k, v in x.items()) + "}"
            if isinstance(x, list): return "[" + ", ".join(map(spelled, x)) + "]"
            if isinstance(x, tuple): return "(" + ", ".join(map(spelled, x)) + ("," if len(x) == 1 else "") + ")"
            return repr(x)
        def short(text): return text if len(text) <= 200 else text[:200] + "..."
        def judge(order, requests, answer):
            calls, raised, returned, shown = 0, None, None, order.get("areShown")
            def candidate(*values, **names):
                nonlocal calls, raised, returned
                calls += 1
                try:
                    text = ascii((plain(values), plain(names)))
                except (ValueError, RecursionError):
                    raise Broken("a test passes a value that is no plain data")
                answer("C " + text)
                call = "call %d" % calls
                if shown:
                    arguments = [spelled(x) for x in plain(values)] + [k + "=" + spelled(x) for k, x in plain(names).items()]
                    call = "%s(%s)" % (order["entryPoint"], short(", ".join(arguments)))
                line = requests.readline()
                if not line: raise Broken("the answer to a call did not arrive")
                kind, _, rest = line.decode("ascii", "replace").rstrip("\n").partition(" ")
                if kind == "R":
                    try:
                        result = value(json.loads(rest))
                        if shown: returned = call + " returned " + short(spelled(result))
                        return result
                    except Exception:
                        raise Fault("the result of %s is no plain data" % call)
                name, _, message = rest.partition(" ")
                if name == "NotPlain": raise Fault("the result of %s is no plain data" % call)
                fault = call + " raised " + name + (": " + message if shown and message else "")
                kind = getattr(builtins, name, None)
                if not (isinstance(kind, type) and issubclass(kind, BaseException)): kind = ProgramError
                if not issubclass(kind, Exception): raise Fault(fault)
                try:
                    error = kind()
                except TypeError:
                    error = ProgramError()
                raised = error, fault
                raise error
            scope = {"__name__": "tests"}
            try:
                exec(compile(order["setup"], "setup.py", "exec"), scope)
                scope.pop("check", None)
                scope[order["entryPoint"]] = scope["candidate"] = candidate
                exec(compile(order["tests"], "tests.py", "exec"), scope)
                check = scope.get("check")
                if callable(check) and check is not candidate: check(candidate)
            except Fault as fault:
                return "wrong", str(fault)
            except Broken as broken:
                return "broken", str(broken)
            except Exception as error:
                if raised and error is raised[0]: return "wrong", raised[1]
                what = type(error).__name__
                if calls == 0 or isinstance(error, (NameError, SyntaxError, ImportError)):
                    return "broken", "the tests fail by themselves: %s: %s" % (what, str(error)[:100])
                if returned: return "wrong", returned + ("" if what == "AssertionError" else ", on which the test raises " + what)
                return "wrong", "a test fails after call %d" % calls + ("" if what == "AssertionError" else ": " + what)
            except BaseException as error:
                return "broken", "the tests end themselves: " + type(error).__name__
            if calls == 0: return "broken", "the tests never call " + order["entryPoint"]
            return "correct", ""
        def serve():
            requests, replies = os.fdopen(os.dup(0), "rb"), os.dup(1)
            null = os.open("/dev/null", os.O_RDWR)
            os.dup2(null, 0); os.dup2(null, 1); os.close(null)
            def answer(text):
                data = (text + "\n").encode("ascii", "backslashreplace")
                while data: data = data[os.write(replies, data):]
            answer("ready")
            while True:
                line = requests.readline()
                if not line: return
                child = os.fork()
                if child == 0:
                    try:
                        answer("V " + json.dumps(judge(json.loads(line), requests, answer)))
                    finally:
                        os._exit(0)
                os.waitpid(child, 0)
                answer("D")
        serve()
        os._exit(0)
        """#
}
