/// The part that a word plays in stating, denying or withdrawing an answer.
struct WordRole: OptionSet, Sendable, Hashable {
    let rawValue: UInt32

    /// Names the answer: `answer`, `Antwort`, `答案`.
    static let answer = Self(rawValue: 1 << 0)
    /// Links a subject to its value: `is`, `equals`.
    static let copula = Self(rawValue: 1 << 1)
    static let negation = Self(rawValue: 1 << 2)
    /// Rejects a candidate: `wrong`, `ruled out`.
    static let wrong = Self(rawValue: 1 << 3)
    /// Selects a candidate: `correct`, `choose`.
    static let right = Self(rawValue: 1 << 4)
    static let or = Self(rawValue: 1 << 5)
    static let and = Self(rawValue: 1 << 6)
    /// Makes the rest of its clause a condition or a guess: `if`, `maybe`.
    static let doubt = Self(rawValue: 1 << 7)
    /// Begins a subordinate clause: `because`, `although`.
    static let reason = Self(rawValue: 1 << 8)
    static let conclusion = Self(rawValue: 1 << 9)
    static let contrast = Self(rawValue: 1 << 10)
    /// Begins a correction: `wait`, `actually`.
    static let correction = Self(rawValue: 1 << 11)
    /// Heads a check or an explanation of the answer.
    static let remark = Self(rawValue: 1 << 12)
    /// Declines to answer: `I don't know`.
    static let refusal = Self(rawValue: 1 << 13)
    /// Begins a sentence that only addresses the reader: `let me know`.
    static let courtesy = Self(rawValue: 1 << 14)
    /// Announces a step that is still to be done: `we need to`.
    static let pending = Self(rawValue: 1 << 15)
    /// Makes a number a bound: `at least`.
    static let bound = Self(rawValue: 1 << 16)
    /// Precedes a number that is only a name: `step`.
    static let numbered = Self(rawValue: 1 << 17)
    /// Precedes the letter of a choice: `option`.
    static let option = Self(rawValue: 1 << 18)
    /// Makes a label another label: `very`, `without`.
    static let modifier = Self(rawValue: 1 << 19)
    static let article = Self(rawValue: 1 << 20)
    /// Any other function word: prepositions, pronouns, auxiliaries.
    static let function = Self(rawValue: 1 << 21)
    /// Makes a number negative: `minus`.
    static let minus = Self(rawValue: 1 << 22)
}

/// All words that the answer finder knows.
///
/// No other file of it lists words of a natural language, except `SpelledNumber` and mathematics.
///
/// Entries are separated by commas. An entry may have several words, the longest one wins, and `*` stands for any ending. A language
/// without entries still gets the rules that use punctuation, capital letters and the words of the question.
enum Lexicon {
    private static let english: [WordRole: String] = [
        .answer: "answer,answers",
        .copula: """
        is,are,was,were,be,been,equals,equal to,seems,looks,remains,called,named,known as,gives,yields,get,gets,obtain,simplifies to,\
        reduces to,converges to,comes to,expands to
        """,
        .negation: "not,no,never,neither,nor,none,cannot,except,rather than,instead of,other than,anything but,everything but,all but",
        .wrong: "wrong*,incorrect*,false,untrue,invalid,impossible,unlikely,mistake*,ruled out,rule out,ruling out,eliminat*,exclud*,✗,❌,✘",
        .right: """
        correct,right,best,closest,true,choose,chose,pick,select,go with,going with,must be,has to be,leaves,left with,makes it,\
        turns out,ended up with,comes down to,points to,fits,matches,makes sense,most likely,✓,✔,✅
        """,
        .or: "or,either,versus,vs,alternatively", .and: "and,&,as well as,both",
        .doubt: "if,whether,unless,suppose,maybe,perhaps,possibly,might,may be,could be,some say,some think,thought,tempting",
        .reason: "because,since,while,whereas,although,though,unlike,as he,as she,as it,as they,as we,as there,as each",
        .conclusion: "so,therefore,thus,hence,in total,altogether,this means,finally", .contrast: "but,however",
        .correction: "wait,actually,oops,sorry,correction,scratch that,on second thought,just kidding,i mean",
        .remark: "check,checking,verif*,explanation,note,here's how,for example,for instance,for comparison,for reference",
        .refusal: """
        don't know,do not know,no idea,enough information,more information,insufficient,no way to,does not say,doesn't say,i cannot,\
        i can't,cannot answer,cannot provide,cannot determine,cannot say,cannot tell,can't say,can't tell,\
        can't determine,unable to,impossible to,not possible to,cannot be determined,can't be determined
        """,
        .courtesy: """
        let me know,feel free,i hope,hope this,hope that,would you,do you,want me,if you'd,if you want,sure,of course,great question,\
        good question,good luck,happy to help
        """,
        .pending: "need to,have to,we must,we subtract,we add,we divide,we multiply,let's,let us",
        .bound: "at least,at most,more than,less than,fewer than,greater than,or more,or less,or fewer,upwards of,≥,≤",
        .numbered: "step,steps,question,questions,problem,exercise,task,equation,part,method,example",
        .option: "option,options,choice,letter",
        .modifier: "very,slightly,somewhat,mostly,extremely,strongly,non,without,new,north,south,east,west",
        .article: "the,a,an", .minus: "minus,negative",
        .function: """
        of,in,on,at,to,for,from,by,with,as,into,about,around,after,before,between,during,than,it,its,this,that,these,those,there,here,\
        i,we,you,he,she,they,my,our,your,his,her,their,s,d,ll,m,re,ve,has,have,had,do,does,did,can,could,will,would,should,must,\
        what,which,who,whom,whose,when,where,why,how,many,much,also,only,just,then,now,think,believe,say,clearly,definitely,\
        certainly,probably,indeed,final,name,no doubt,not only,so that
        """,
    ]

    /// German, French, Spanish, Italian, Portuguese and Dutch.
    ///
    /// They are ignored in English text, where `die` and `pas` mean other things.
    private static let latin: [WordRole: String] = [
        .answer: "antwort,lösung,ergebnis,réponse,respuesta,risposta,resposta,antwoord,odpowiedź,cevap,jawaban*,jibu,đáp án",
        .copula: """
        ist,sind,war,lautet,beträgt,heißt,sein,ergibt,est,sont,était,être,\
        donne,es,son,fue,era,ser,è,sono,é,são,foi,zijn,jest,adalah,là
        """,
        .negation: "nicht,kein*,weder,statt,pas,ni,non,não,nao,nem,niet,geen,nein,nee,nie,değil*,bukan,tidak,không,ei,inte,ikke,není",
        .wrong: "falsch*,ausgeschlossen,scheide*,faux,fausse,exclu*,falso,falsa,errad*,errat*,sbagliat*,incorret*,descartad*,onjuist*,fout",
        .right: """
        richtig*,korrekt*,stimmt,stimmen,wähle,nehme,bleibt,bonne,correcte,choisis,reste,correcta,correcto,elijo,queda,corrett*,giust*,\
        scelgo,corret*,escolho,juist*,kies
        """,
        .or: "oder,bzw,ou,o,oppure,lub,albo,veya,atau,hoặc,tai,eller,nebo,vagy,sau", .and: "und,sowie,et,y,e,dan,ve,và",
        .doubt: "wenn,ob,falls,vielleicht,möglicherweise,könnte,si,peut-être,pourrait,quizá*,tal vez,podría,forse,talvez,misschien",
        .reason: "weil,denn,während,obwohl,parce,car,puisque,tandis,bien que,porque,pues,mientras,aunque,perché,mentre,pois,omdat,terwijl",
        .conclusion: "also,daher,deshalb,somit,folglich,insgesamt,donc,ainsi,entonces,por lo tanto,así que,quindi,portanto,dus",
        .contrast: "aber,sondern,jedoch,mais,pero,sino,ma,mas,maar",
        .correction: "warte,moment,korrektur,attendez,attends,pardon,espera,perdón,aspetta,espere,wacht",
        .remark:
            "probe,kontrolle,überprüfung,erklärung,hinweis,vérifi*,explication,remarque,comprob*,explicación,nota,spiegazione,controle",
        .refusal: """
        weiß nicht,weiß es nicht,weiß ich nicht,keine ahnung,nicht beantworten,nicht sagen,nicht berechnen,nicht bestimmen,ne sais pas,\
        ne peux pas,no sé,no lo sé,no puedo,no se puede,non lo so,non posso,não sei,não posso
        """,
        .courtesy:
            "ich hoffe,sag bescheid,möchtest du,soll ich,gerne,natürlich,j'espère,n'hésite*,veux-tu,bien sûr,espero,avísame,claro,spero",
        .pending: "müssen wir,muss man,il faut,nous devons,hay que,tenemos que,debemos,dobbiamo,precisamos",
        .bound: """
        mindestens,höchstens,mehr als,weniger als,oder mehr,au moins,au plus,plus de,moins de,al menos,como máximo,como mínimo,más de,\
        menos de,almeno,pelo menos
        """,
        .numbered: "schritt,frage,aufgabe,teil,étape,exercice,paso,pregunta,ejercicio,passo,stap",
        .option: "buchstabe,lettre,choix,opción,letra,opzione,lettera,opção,alternativa,optie",
        .modifier: "sehr,eher,ohne,très,plutôt,sans,muy,sin,molto,senza,muito,sem,zeer",
        .article: "der,die,das,den,dem,des,ein,eine,einer,einem,einen,le,la,les,l,un,une,el,los,las,una,il,lo,os,um,uma,het,een",
        .minus: "moins,menos,meno",
        .function: """
        von,vom,im,am,zu,zum,zur,mit,aus,auf,bei,für,als,um,ich,wir,er,sie,man,sich,hat,haben,wird,wurde,kann,nur,noch,wer,wie,wo,wann,\
        welche*,dass,de,du,au,aux,à,en,dans,par,pour,sur,avec,ce,c,ça,je,ne,n,que,qui,quel*,où,été,del,al,por,para,con,se,qué,cuál,\
        quién,dónde,está,di,da,della,che,chi,qual,em,na,van,ik
        """,
    ]

    /// Russian, Arabic, Hindi, Chinese, Japanese and Korean.
    private static let otherScripts: [WordRole: String] = [
        .answer: "ответ,ответом,відповідь,الإجابة,الاجابة,الجواب,پاسخ,उत्तर,जवाब,উত্তর,答案,答,答え,回答,正解,정답,답,คำตอบ",
        .copula: """
        это,является,был,была,было,равен,равна,равно,составляет,هو,هي,كان,كانت,يساوي,है,हैं,था,थी,थे,होगा,是,为,為,等于,叫,は,です,である,\
        은,는,입니다,이다,คือ
        """,
        .negation: """
        не,нет,ни,δεν,όχι,לא,نیست,نہیں,নয়,لا,ليس*,وليس*,لم,لن,غير,नहीं,\
        न,不,不是,没,没有,沒有,并非,而非,ではな,ではありません,じゃな,ません,아니,아닙니다,아닌,않,ไม่
        """,
        .wrong: "неверн*,неправильн*,ошиб*,خطأ,خاطئ*,गलत,ग़लत,错,錯,错误,不对,不正确,排除,誤り,間違,不正解,틀,오답",
        .right: "верн*,правильн*,выбира*,подходит,الصحيح*,صحيح*,أختار,सही,正确,正確,选,選,选择,符合,正しい,맞",
        .or: "или,либо,або,ή,או,یا,বা,أو,او,أم,या,अथवा,或,或者,还是,還是,または,あるいは,또는,혹은,หรือ", .and: "и,و,और,तथा,和,与,以及,と,그리고",
        .doubt: "если,возможно,может быть,наверное,إذا,ربما,لعل,قد يكون,قد تكون,यदि,अगर,शायद,如果,假设,可能,也许,或许,もし,たぶん,かもしれ,만약,아마",
        .reason: "потому,поскольку,так как,хотя,لأن*,بينما,क्योंकि,जबकि,因为,因為,由于,虽然,なぜなら,왜냐하면",
        .conclusion: """
        итак,поэтому,значит,следовательно,таким образом,итого,إذن,لذلك,\
        لذا,بالتالي,وبالتالي,इसलिए,अतः,所以,因此,故,综上,したがって,よって,따라서
        """,
        .contrast: "но,а,однако,لكن*,ولكن*,بل,लेकिन,बल्कि,但,但是,而是,しかし,하지만",
        .correction: "подождите,постойте,стоп,на самом деле,انتظر,عفوا,रुकिए,रुको,等等,更正,待って,잠깐",
        .remark: "проверка,проверим,объяснение,пояснение,примечание,التحقق,للتحقق,ملاحظة,जाँच,व्याख्या,验证,检验,验算,解析,解释,注意,解説,検算,설명",
        .refusal: "не знаю,не могу,невозможно,недостаточно,لا أعرف,لا أعلم,لا يمكن*,नहीं पता,पता नहीं,不知道,无法,無法,不确定,わかりません,分かりません,모르",
        .courtesy: "надеюсь,конечно,بالطبع,آمل,أتمنى,आशा है,希望这,希望对,当然,好的,もちろん",
        .pending: "нужно,необходимо,نحتاج,我们需要,接下来",
        .bound: "не менее,не более,как минимум,как максимум,على الأقل,على الأكثر,कम से कम,至少,至多,最多,少なくとも",
        .numbered: "шаг,вопрос,задача,الخطوة,चरण,步骤,ステップ", .option: "вариант*,буква,الخيار,विकल्प,选项,選項,項,项,選択肢,번",
        .modifier: "очень,крайне,без,جدا,جدًا,جداً,للغاية,بدون,बहुत,非常,很,极其,非,とても,매우", .minus: "минус,سالب,负",
        .function: """
        в,во,на,с,из,к,по,у,о,от,для,что,кто,где,как*,котор*,сколько,он,она,я,في,من,إلى,على,عن,مع,ما,ماذا,أين,كم,هذا,هذه,الذي,التي,\
        का,की,के,में,से,को,ने,पर,यह,वह,क्या,कौन,कहाँ,कितन*,的,了,在,于,由,有,这,那,它,我,个,应,应该,就,哪,哪里,什么,谁,多少,の,が,を,に,で,\
        どこ,何,이,가,을,를,의,에
        """,
    ]

    /// Words that are frequent in English and in no other language of the Latin script.
    static let englishMarkers: Set<String> = [
        "the", "and", "it", "that", "this", "are", "with", "which", "what", "he", "she", "they", "to",
    ]

    /// Frequent German words.
    ///
    /// German capitalises all nouns, so a capital letter after an article does not indicate a name.
    static let germanMarkers: Set<String> = ["der", "das", "ist", "und", "wurde", "von", "im", "ein", "eine"]

    /// Words that cannot end a sentence, besides articles and conjunctions.
    static let dangling: Set<String> = ["of", "by", "to", "for", "with", "from", "that", "we", "they", "he", "she", "his", "their"]

    /// Verbs that make a conditional sentence counterfactual.
    static let counterfactual: Set<String> = ["would", "wäre", "würde", "serait", "sería", "бы"]

    /// Words that begin a consequence, each with the word that begins its condition.
    static let conditions = ["then": "if", "dann": "wenn", "alors": "si", "то": "если"]

    /// Words that begin a reason if they follow a comma.
    static let reasonsAfterComma: Set<String> = ["as", "da"]

    /// Lowercase words within names.
    static let particles: Set<String> = ["van", "von", "de", "da", "di", "del", "du"]

    /// Words after which a full stop does not end the sentence.
    static let abbreviations: Set<String> = ["dr", "mr", "mrs", "ms", "st", "mt", "prof", "vs", "approx", "ca", "bzw", "nr", "jr", "sr"]

    /// Words between the ends of a range.
    static let ranges: Set<String> = ["to", "bis", "à", "до", "إلى", "到", "至", "~"]

    /// Common sets of labels with a word that also has a role.
    static let labelSets: [[String]] = [
        "yes no maybe", "true false", "right wrong", "correct incorrect", "valid invalid", "possible impossible", "likely unlikely",
        "left right", "north south east west", "old new", "before after", "always sometimes never", "ja nein", "wahr richtig falsch",
        "oui non", "vrai faux", "sí no", "verdadero falso", "sim não", "да нет", "верно неверно", "نعم لا", "हाँ नहीं", "正确 错误",
    ].map { $0.split(separator: " ").map(String.init) }

    /// Labels that may belong to any set.
    static let emptyLabels = ["none", "neither"]

    /// Words without a role that continue a sentence after the letter of a choice: `C given its size`.
    static let connectives = words("based given according due considering assuming using judging meaning namely again too overall")

    /// Operators in words, which occur between two numbers.
    static let operators = words(
        """
        times plus minus divided multiplied over mod modulo power raised point x mal geteilt hoch fois moins divisé más menos dividido \
        плюс минус умножить разделить 乘 除 加 减
        """)

    /// Words between an operator and its second operand: `divided by`, `to the power of`.
    static let operatorLinks = words("by to the of a durch par por на 以 上 去")

    /// Words that change the value of the number before them.
    static let postfixOperators = words("squared cubed factorial pi sqrt root dozen hundred halves thirds fourths fifths tenths hundredths")

    /// Words that change the value of the number after them, also with `of` in between.
    static let prefixOperators = words("sqrt cbrt root log ln exp sin cos tan factorial reciprocal half twice wurzel racine raíz")

    /// Fractions that may be added to a number: `42 and a half`.
    static let fractions = words(
        "half third thirds quarter quarters fourth fourths fifth fifths einhalb demi demie medio mezzo meio половиной 半")

    /// TeX commands that leave a number next to them as it is: units, spacing, type styles and connectives.
    static let neutralCommands = words(
        """
        circ degree textdegree celsius mu micro ohm omega ell aa angstrom percent euro texteuro pounds textsterling yen dollar textdollar \
        cent textcent qquad space hspace newline n end item bf rm it large textsf texttt mathsf mathtt fbox approx sim to rightarrow \
        longrightarrow implies therefore checkmark square blacksquare qed
        """)

    private static func words(_ list: String) -> Set<String> { Set(list.split(separator: " ").map(String.init)) }

    /// Words of a question that a bound may answer, as `at most 7` answers `How many can she buy?`.
    static let extremes = Set(
        "can need needs needed must most least maximum minimum kann braucht muss peut faut puede necesita".split(separator: " ").map(
            String.init))

    /// Case endings of Russian names, the longest first, as `Token.key` spells them.
    static let caseEndings = ["ом", "ем", "ым", "ои", "еи", "ии", "ия", "ию", "а", "е", "у", "ы", "и", "я", "ю"]

    /// The ordinals from the first to the fifth.
    static let ordinals: [Set<Substring>] = [
        "first 1st erste première primera prima первый", "second 2nd zweite deuxième segunda seconda второй",
        "third 3rd dritte troisième tercera terza третий", "fourth 4th vierte quatrième cuarta quarta четвёртый", "fifth 5th fünfte quinta",
    ].map { Set($0.split(separator: " ")) }

    private static let powers: [String: Int] = [
        3: "k thousand thousands tausend duizend mil тысяча тысячи тысяч тыс tysięcy tysiące ألف آلاف हजार हज़ार",
        4: "万 萬 만", 5: "lakh लाख",
        6: "million millions millionen mio mln млн millón millones milhão milhões milione milioni miljoen миллион миллиона миллионов مليون",
        7: "crore करोड़", 8: "亿 億 억",
        9: """
        billion billions bn mrd mld milliard milliards milliarde milliarden \
        miliardo miliardi miljard млрд миллиард миллиарда миллиардов
        """,
        12: "trillion trillions billionen billones",
    ].reduce(into: [:]) { powers, entry in
        for word in entry.value.split(separator: " ") { powers[String(word)] = entry.key }
    }

    /// The power of ten that a lowercase word multiplies a number by: 6 for `million`.
    static func power(of word: String) -> Int? { powers[word] }

    private struct Entry {
        let words: [String]
        let isStem: Bool
        let role: WordRole
        let isIgnoredInEnglish: Bool
    }

    /// The entries by the start of their first word.
    private static let entries: [UInt64: [Entry]] = {
        let all = [(english, false), (latin, true), (otherScripts, false)].flatMap { table, isIgnoredInEnglish in
            table.flatMap { role, list in
                list.split(separator: ",").map { entry in
                    let words = Token.all(in: Array(entry.unicodeScalars.filter { $0 != "*" })).map(\.text)
                    return Entry(words: words, isStem: entry.last == "*", role: role, isIgnoredInEnglish: isIgnoredInEnglish)
                }
            }
        }
        return Dictionary(grouping: all) { start(of: $0.words[0]) }
    }()

    private static func start(of word: String) -> UInt64 { word.unicodeScalars.prefix(3).reduce(0) { $0 << 21 | UInt64($1.value) } }

    /// Sets the role of each token.
    static func tag(_ tokens: inout [Token], isEnglish: Bool) {
        var index = 0
        while index < tokens.count {
            var (role, length): (WordRole, Int) = (tokens[index].text.hasSuffix("n't") ? .negation : [], 1)
            for entry in entries[start(of: tokens[index].text)] ?? [] where !(isEnglish && entry.isIgnoredInEnglish) {
                let count = entry.words.count
                guard count >= length, index + count <= tokens.count else { continue }
                let matches = entry.words.indices.allSatisfy {
                    let text = tokens[index + $0].text
                    return entry.isStem && $0 == count - 1 ? text.utf8.starts(with: entry.words[$0].utf8) : text == entry.words[$0]
                }
                if matches { (role, length) = (count > length ? entry.role : role.union(entry.role), count) }
            }
            for offset in 0..<length { (tokens[index + offset].role, tokens[index + offset].continuesEntry) = (role, offset > 0) }
            index += length
        }
    }
}
