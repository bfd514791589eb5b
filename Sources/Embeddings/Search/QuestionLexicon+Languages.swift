extension QuestionLexicon {
    /// The known languages; an earlier one wins if a question fits two equally well.
    static let languages = [english, german, spanish, french, russian, chinese]

    private static let english = QuestionLexicon(
        fillers: """
            a an the i im id ive me we us you youre it its this that there is are am was were be been do does did have has had can could \
            may will would should shall please hi hello hey thanks thank sorry tell explain know want need_to like wondering help \
            possible way steps what whats which how about of in on at for by with and or if so any some just also as_well exactly \
            good_morning good_evening one find offer available mean meaning \
            give_me show_me let_me_know quick_question ok okay great cool perfect u r the_shop the_store
            """,
        negations: "not no never without cannot cant dont doesnt didnt isnt arent wasnt wont hasnt havent couldnt unable except free_of",
        from: "from", to: "to into", owners: "my/our your/ur",
        kinds: """
            when/whens/what_time/hours/time/times where/wheres/located why/how_come who/whos how_much/cost*/price*/pricing \
            how_long/how_much_time how_many
            """,
        numbers: "two/second three/third four/fourth five/fifth six seven eight nine ten eleven twelve",
        days: "monday* tuesday* wednesday* thursday* friday* saturday* sunday* weekend* today/tonight tomorrow yesterday",
        months: "january february march april in_may/of_may june july august september october november december",
        details:
            "fourteen fifteen twenty thirty sixty ninety hundred thousand morning* evening* daily weekly monthly yearly/annual* did_you",
        opposites: """
            open* close/closes/closed/closing/shut* enabl*/activat*/turn_on/switch_on disabl*/deactivat*/turn_off/switch_off before after \
            max/maximum/most min/minimum/least buy*/purchas*/sell_you sell* deposit* withdraw* send* receiv* arriv* depart* first last \
            check_in/log_in/login/sign_in check_out/log_out/logout/sign_out start*/begin* end/ends/ending/finish*
            """,
        lightVerbs: "get got give take takes make go use need run work works happen happens say says see put provide contain contains",
        synonyms: """
            fix*/repair*/mend ship/ships/shipping/deliver* shop/shops/store/stores change/changing/updat*/edit/modify delet*/remov*/erase \
            phone/telephone email/e_mail fee/fees/charge/charges contact*/reach book/booking/reserv* kid/kids/child* \
            allow*/permit*
            """)

    private static let german = QuestionLexicon(
        fillers: """
            der die das den dem des ein eine einen einem einer ich mir mich wir uns sie ihr ihnen du es \
            man ist sind hat habe haben gibt kann können könnten kannst muss soll möchte will wird werden bitte hallo guten_tag \
            danke sagen wissen möglich was wie welche welcher welches in im an am auf für mit bei um und oder auch denn eigentlich
            """,
        negations: "nicht kein keine keinen nie ohne", from: "von vom aus", to: "nach zu zum zur",
        owners: "mein/meine/meinen/meinem ihre/ihren/ihrem/dein/deine",
        kinds: "wann/wie_viel_uhr/wieviel_uhr wo warum/wieso wer wie_viel/wie_teuer/kost*/preis* wie_lange wie_viele",
        numbers: "zwei drei vier fünf sechs sieben acht neun zehn",
        days: "montag* dienstag* mittwoch* donnerstag* freitag* samstag* sonntag* wochenend* heute morgen gestern",
        months: "januar februar märz april mai juni juli august september oktober november dezember",
        opposites: "öffn*/geöffnet/offen schliess*/geschlossen aktivier*/einschalt* deaktivier*/ausschalt*", capitalizesNouns: true)

    private static let spanish = QuestionLexicon(
        fillers: """
            el la los las un una yo me se lo le usted ustedes es son está están hay tengo tienen hacen puedo puede \
            pueden podría quiero quisiera necesito por_favor hola buenos_días gracias decir decirme saber posible qué que cuál cuáles \
            cómo como de del en por para con y o también
            """,
        negations: "no nunca sin", from: "desde", to: "a al hacia", owners: "mi/mis su/sus/tu/tus",
        kinds: "cuándo/a_qué_hora/hora/horario dónde por_qué quién cuánto/cuest*/precio*/vale cuánto_tiempo/cuánto_tarda cuántos/cuántas",
        numbers: "dos tres cuatro cinco seis siete ocho nueve diez",
        days: "lunes martes miércoles jueves viernes sábado* domingo* fin_de_semana/fines_de_semana hoy mañana ayer",
        months: "enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre",
        opposites: "abre*/abri*/abiert* cierr*/cerra* activ*/habilit* desactiv*/deshabilit*")

    private static let french = QuestionLexicon(
        fillers: """
            le la les l un une des du de d je j me m moi nous vous il elle on ce c se s ne n est sont ai avez y a \
            puis peux peut pouvez pourriez veux voudrais dois s_il_vous_plaît bonjour salut merci dire savoir possible que qu quel \
            quelle quels quelles comment en dans sur pour par avec et ou aussi
            """,
        negations: "pas jamais sans", from: "depuis", to: "à au aux vers", owners: "mon/ma/mes votre/vos",
        kinds: "quand/à_quelle_heure/heure/horaires où pourquoi qui combien/coût*/prix/tarif* combien_de_temps combien_de",
        numbers: "deux trois quatre cinq six sept huit neuf dix",
        days: "lundi* mardi* mercredi* jeudi* vendredi* samedi* dimanche* week_end aujourdhui demain hier",
        months: "janvier février mars avril mai juin juillet août septembre octobre novembre décembre",
        opposites: "ouvr*/ouvert* ferm* activ* désactiv*")

    private static let russian = QuestionLexicon(
        fillers: """
            я мне меня свой свою мы вы вас вам это есть ли можно могу можете хочу нужно пожалуйста привет \
            здравствуйте добрый_день спасибо скажите подскажите узнать что как какой какая какие каков какова у о по для с и или а
            """,
        negations: "не нет нельзя никогда без", from: "из от", to: "в во на до", owners: "мой/моя/мою/мои ваш/ваша/вашу/ваши",
        kinds: "когда/во_сколько где почему/зачем кто сколько_стоит/сколько_стоят/цена/стоимость как_долго/сколько_времени сколько",
        numbers: "два/две три четыре пять шесть семь восемь девять десять",
        days: "понедельник* вторник* среда/среду/средам четверг* пятниц* суббот* воскресень* выходн* сегодня завтра вчера",
        months: "январ* феврал* март* апрел* май/мая/мае июн* июл* август* сентябр* октябр* ноябр* декабр*",
        opposites: "откры* закры* включ*/активир* выключ*/отключ*")

    private static let chinese = QuestionLexicon(
        fillers: "我 你 您 们 的 了 吗 呢 啊 是 有 在 能 想 要 请 请问 你好 您好 谢谢 告诉 知道 可以 一下 什么 如何 怎么 怎样 一 个",
        negations: "不 没 无法", from: "从", to: "到 去", owners: "我的 你的/您的/你们的",
        kinds: "几点/什么时候/何时 哪里/哪儿 为什么 谁 多少钱/价 多久/多长时间 多少",
        numbers: "二/两 三 四 五 六 七 八 九 十",
        days: "周一/星期一 周二/星期二 周三/星期三 周四/星期四 周五/星期五 周六/星期六 周日/星期日/星期天 周末 今天 明天 昨天",
        months: "一月 二月 三月 四月 五月 六月 七月 八月 九月 十月 十一月 十二月",
        opposites: "开门 关门/打烊 开启/打开/启用 关闭/禁用")
}
