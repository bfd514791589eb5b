import Autodidact
import Texts

/// Jobs whose answers are numbers for which the model writes an arithmetic expression.
struct CalculationKind: KindDefinition {
    let traits = KindTraits(
        verifier: "calculation", format: 5, toleratesNonNumbers: true, readsSolutionColumn: true, needsRoomToReason: true,
        search: .byEnumeration)

    func name(in header: Job.Header) -> String { "calculations" }

    func answer(in fields: JobFields, stated: AnswerField?, reader: JobRowReader) -> AnswerField? {
        guard let stated else {
            guard let column = reader.header.columns.solution, fields.solution(in: column) != nil else { return nil }
            return fields[column].map { (column, $0) }
        }
        // A value may have its unit in parentheses.
        let parts = stated.value.anything.split(separator: "(" as Character)
        guard parts.count == 2, let first = parts[1].first, !first.isNumber, !" .+-−".contains(first) else { return stated }
        return (stated.field, .string(String(parts[0]).withoutOuterSpace))
    }

    func response(for given: GivenAnswer) -> String? {
        let expression = (given.solution ?? given.text).withoutOuterSpace
        let isRight: (String) -> Bool = { text in
            CalculationVerifier.value(of: text) != nil
                && CalculationVerifier().verdict(onAnswer: text, reference: given.reference).isCorrect
        }
        if given.solution != nil { return isRight(expression) ? expression : SchoolEquation.expression(for: expression, isRight: isRight) }
        // Beside a column of equations, an answer such as 3/4 is a result.
        if given.columns.solution != nil, expression.wholeMatch(of: /-?[0-9]+\/[0-9]+/) != nil { return nil }
        return CalculationVerifier.hasOperation(expression) && isRight(expression) ? expression : nil
    }

    func shape(of responses: [String], codec: AnswerCodec?) -> ResponseShape? { .expression }
}
